/** Requests that are rejected for their Host or Origin header, before authentication, appear in the audit log. Covers HTTP/1.1 and gRPC. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { startMember } from '../../support/members/member.ts';
import { framed, openSession, request, talk } from '../../unit/server/transport/client-raw.ts';

const RANGE = '/etcdserverpb.KV/Range';
const EVIL = 'http://evil.example';

interface AuditLine {
	readonly user: string;
	readonly from: string;
	readonly what: string;
	readonly allowed: boolean;
	readonly refusal: string;
}

test('audit log: a request rejected for its Host or Origin is logged, over HTTP/1.1 and gRPC', async () => {
	const member = await startMember({ flags: { 'host-whitelist': 'db.example.com', 'audit-log': 'stderr' } });
	const port = Number(new URL(member.clientUrl).port);
	const linesOf = (what: string): readonly AuditLine[] =>
		member.lines.flatMap((line) => (line.includes(`"what":"${what}"`) ? [JSON.parse(line) as AuditLine] : []));
	try {
		const get = (path: string, ...headers: readonly string[]): Promise<string> =>
			talk(port, [`GET ${path} HTTP/1.1`, ...headers, 'Connection: close', '', ''].join('\r\n'));
		assert.match(await get('/v2/keys/host?value=hidden', 'Host: other.example.com'), /^HTTP\/1\.1 421 /);
		assert.match(await get('/version', 'Host: db.example.com', `Origin: ${EVIL}`), /^HTTP\/1\.1 403 /);
		const session = openSession(port);
		const response = await request(session, { ':path': RANGE, ':authority': `127.0.0.1:${port}`, origin: EVIL }, framed(Buffer.alloc(0)));
		session.close();
		assert.equal(response.httpStatus, 403);
		const wanted: readonly (readonly [string, RegExp])[] = [
			['GET /v2/keys/host', /--host-whitelist/],
			['GET /version', /--cors/],
			[RANGE, /--cors/],
		];
		for (const [what, refusal] of wanted) {
			const [line] = await eventually(() => (linesOf(what).length > 0 ? linesOf(what) : null), { what: `the audit log entry for ${what}` });
			assert.deepEqual([line?.user, line?.from, line?.allowed], ['', '127.0.0.1', false], what);
			assert.match(line?.refusal ?? '', refusal);
		}
	} finally {
		member.client.close();
		await member.kill();
	}
});
