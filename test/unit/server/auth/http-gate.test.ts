/** How the HTTP gate audits a client that disconnects before the response. Admission is tested in test/cluster/security/auth-routes.test.ts. */
import assert from 'node:assert/strict';
import { createServer, request as send } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import type { AuditEntry } from '../../../../src/server/auth/audit.ts';
import { gateRoutes, type HttpAccess } from '../../../../src/server/auth/http-gate.ts';
import { createHttpHandler } from '../../../../src/server/http/router.ts';
import { eventually } from '../../../support/eventually.ts';

test('http gate: a password guess is audited with its address even if the client disconnects before verification', async () => {
	const entries: AuditEntry[] = [];
	let closed = (): void => {};
	const isClosed = new Promise<void>((resolve) => {
		closed = resolve;
	});
	const table = { enabled: true, revision: 1n, user: () => null };
	const access = {
		freshness: { isKnown: true },
		readAuth: (work: (auth: unknown) => unknown) => work({ table }),
		audit: { record: (entry: AuditEntry) => void entries.push(entry) },
		credentials: {
			verify: (_attempt: unknown, done: (code: number) => void) => {
				client.destroy();
				void isClosed.then(() => done(CODES.auth_failed.code));
			},
		},
		v3Users: { identifyByCertificate: () => null },
	} as unknown as HttpAccess;
	const handler = createHttpHandler(gateRoutes(access, [{ path: '/debug/', handle: () => assert.fail('the request was admitted') }]));
	const server = createServer((request, response) => {
		response.once('close', closed);
		handler(request, response);
	});
	await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
	const authorization = `Basic ${Buffer.from('ann:guess').toString('base64')}`;
	const client = send({ port: (server.address() as AddressInfo).port, host: '127.0.0.1', path: '/debug/slow', headers: { authorization } });
	client.on('error', () => {});
	client.end();
	const line = await eventually(() => entries[0] ?? null, { what: 'the audit entry' });
	server.close();
	const refusal = CODES.auth_failed.text;
	assert.deepEqual(line, { user: '', claimed: 'ann', from: '127.0.0.1', what: 'GET /debug/slow', keys: [], allowed: false, refusal });
});
