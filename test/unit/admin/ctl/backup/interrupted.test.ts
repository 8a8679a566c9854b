import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory, trackChild } from '../../../../support/cleanup.ts';
import { ctlCommand } from '../../../../support/clients/quorate-ctl.ts';
import { eventually } from '../../../../support/eventually.ts';
import { cleanEnvironment } from '../../../../support/processes/run.ts';

test('ctl: backup: get: an interrupted download leaves no partial file', async (t) => {
	// A member that sends the first bytes and then stalls.
	const server = createServer((_, response) => void response.writeHead(200).write('the beginning'));
	server.listen(0, '127.0.0.1');
	await once(server, 'listening');
	t.after(() => server.close().closeAllConnections());
	const directory = makeTempDirectory('interrupted');
	const endpoints = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	const { command, args } = ctlCommand(['backup', 'get', 'latest', join(directory, 'backup.db'), '--endpoints', endpoints]);
	const child = spawn(command, args, { env: cleanEnvironment(), stdio: 'ignore' });
	trackChild(child);
	await eventually(() => existsSync(join(directory, 'backup.db.part')), { what: 'the beginning' });
	child.kill('SIGINT');
	const [, signal] = await once(child, 'exit');
	assert.equal(signal, 'SIGINT');
	assert.deepEqual(readdirSync(directory), []);
});
