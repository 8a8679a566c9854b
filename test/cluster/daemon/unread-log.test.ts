/** A member must keep serving when its log output is blocked: stderr is a pipe or socket that is never read, or a file on a full disk. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, openSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory, trackChild } from '../../support/cleanup.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { eventually } from '../../support/eventually.ts';
import { fullTest, isFullForm } from '../../support/full-form.ts';
import { quorateCommand } from '../../support/members/member.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { cleanEnvironment } from '../../support/processes/run.ts';

/**
 * Each request is rejected and logged with its path. The total exceeds the buffer of a pipe (64 kB) and, in the full run, of a socket (about 200 kB).
 */
const REFUSED_REQUESTS = isFullForm ? 1_500 : 50;
const REFUSED_PATH = `/raft/progress?${'x'.repeat(4_000)}`;
const AT_A_TIME = 50;
const READY_WITHIN_MS = 60_000;

type StandardError = 'pipe' | number;

/** Creates a real kernel pipe, as containers use. Node's own "pipes" are sockets, like systemd's. */
function unreadPipe(): number {
	const file = join(makeTempDirectory('pipe'), 'stderr');
	execFileSync('mkfifo', [file]);
	openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
	return openSync(file, constants.O_WRONLY);
}

async function startUnread(standardError: StandardError) {
	const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
	const { command, args } = quorateCommand([
		'--name=m1',
		`--data-dir=${join(makeTempDirectory('unread'), 'm1')}`,
		`--listen-client-urls=${client}`,
		`--advertise-client-urls=${client}`,
		`--listen-peer-urls=${peer}`,
		`--initial-advertise-peer-urls=${peer}`,
		`--initial-cluster=m1=${peer}`,
	]);
	const child: ChildProcess = spawn(command, args, { env: cleanEnvironment({}), stdio: ['ignore', 'ignore', standardError] });
	trackChild(child);
	const kv = new KvClient(client ?? '');
	await eventually(() => kv.put('first', '1').then(() => true), { what: 'a member that cannot log to serve', withinMs: READY_WITHIN_MS });
	return { child, kv, client, peer };
}

async function serveUnread(standardError: StandardError): Promise<void> {
	const { child, kv, client, peer } = await startUnread(standardError);
	for (let i = 0; i < REFUSED_REQUESTS; i += AT_A_TIME) {
		await Promise.all(Array.from({ length: AT_A_TIME }, async () => (await fetch(`${peer}${REFUSED_PATH}`)).text()));
	}
	await kv.put('after', 'it');
	assert.equal(await kv.get('after'), 'it');
	const page = await (await fetch(`${client}/metrics`)).text();
	assert.match(page, /^quorate_log_lines_lost_total \d+$/m);
	kv.close();
	const ended = once(child, 'exit');
	child.kill('SIGTERM');
	assert.deepEqual(await ended, [0, null]);
}

test('log: stderr on an unread pipe: the member serves, and exits on SIGTERM', () => serveUnread(unreadPipe()));

fullTest('log: stderr on an unread socket: the member serves, and exits on SIGTERM', () => serveUnread('pipe'));

fullTest('log: stderr on a full disk: the member serves, and exits on SIGTERM', () => serveUnread(openSync('/dev/full', constants.O_WRONLY)));
