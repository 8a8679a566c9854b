/**
 * Tests the data directory lock. Two containers are simulated by processes that cannot reach each other's socket: one abstract, one a socket file.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { lockDirectory } from '../../../../src/storage/data-dir/lock.ts';
import type { LockKind } from '../../../../src/storage/data-dir/socket-lock.ts';
import { describeHolder } from '../../../../src/storage/data-dir/socket-lock.ts';
import { trackChild } from '../../../support/cleanup.ts';
import { stopProcess } from '../../../support/processes/stop-process.ts';

const KINDS: readonly LockKind[] = process.platform === 'linux' ? ['abstract', 'file'] : ['file'];
const HERE: LockKind = process.platform === 'linux' ? 'abstract' : 'file';
const NOBODY = 65_534;
const base = realpathSync(mkdtempSync(join(tmpdir(), 'quorate-lock-')));
chmodSync(base, 0o711);
let made = 0;

after(() => rmSync(base, { recursive: true, force: true }));

function freshDirectory(): string {
	const path = join(base, `d${++made}`);
	mkdirSync(path, { mode: 0o700 });
	return path;
}

function lock(path: string, name: string, kind = HERE) {
	return lockDirectory(path, { pid: process.pid, name, host: 'here' }, kind);
}

/** Holds the lock in another process. If its socket kind differs from ours, only the file lock excludes us. A null `user` keeps the current user. */
async function holdInOtherProcess(path: string, user: number | null = null, kind: LockKind = 'file') {
	const script = fileURLToPath(new URL('../../../support/processes/hold-data-directory.ts', import.meta.url));
	const args = [script, path, 'apart', kind, user === null ? '' : String(user)];
	const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
	trackChild(child);
	const [output] = await Promise.race([once(child.stdout, 'data'), once(child, 'exit').then(() => ['ended'])]);
	assert.equal(String(output), 'held\n');
	return {
		pid: child.pid,
		stop: () => stopProcess(child.pid as number),
		kill: async () => {
			const ended = once(child, 'exit');
			child.kill('SIGKILL');
			await ended;
		},
	};
}

test('directory lock: unreachable sockets: the second process is rejected and learns the holder', async () => {
	const path = freshDirectory();
	const holder = await holdInOtherProcess(path);
	assert.deepEqual(await lock(path, 'second'), { lock: null, holder: { pid: holder.pid, name: 'apart', host: hostname() } });
	await holder.kill();
});

test('directory lock: unreachable sockets: a killed holder releases the lock', async () => {
	const path = freshDirectory();
	await (await holdInOtherProcess(path)).kill();
	const taken = await lock(path, 'second');
	assert.notEqual(taken.lock, null);
	await taken.lock?.release();
});

test("directory lock: another user: the directory's owner is rejected while root holds the lock, and gets it after a kill", async () => {
	const path = freshDirectory();
	const isRoot = process.getuid?.() === 0;
	if (isRoot) {
		chownSync(path, NOBODY, NOBODY);
	}
	const taken = await lock(path, 'by root');
	await assert.rejects(holdInOtherProcess(path, isRoot ? NOBODY : null), /ended/);
	await taken.lock?.release();
	await (await holdInOtherProcess(path, isRoot ? NOBODY : null)).kill();
});

test('directory lock: a lock file that the process cannot write to is rejected, because its lock would be shared', async () => {
	const path = freshDirectory();
	const isRoot = process.getuid?.() === 0;
	if (isRoot) {
		chownSync(path, NOBODY, NOBODY);
	}
	writeFileSync(join(path, 'lock.file'), '', { mode: 0o444 });
	await assert.rejects(holdInOtherProcess(path, isRoot ? NOBODY : null), /ended/);
});

test('directory lock: a lock file path of 504 bytes works, and a longer one is rejected with the limit', async () => {
	const of = (bytes: number): string => {
		const parts = [base, 'x'.repeat(200), 'y'.repeat(200)];
		const path = join(...parts, 'z'.repeat(bytes - join(...parts, 'lock.file').length - 1));
		mkdirSync(path, { recursive: true });
		return path;
	};
	const taken = await lock(of(504), 'long', 'abstract');
	assert.notEqual(taken.lock, null);
	await taken.lock?.release();
	await assert.rejects(lock(of(505), 'longer', 'abstract'), { reason: 'data_dir_unusable', message: /at most 504 bytes, got 505/ });
});

test('directory lock: a lock file with foreign contents is rejected by name and left unchanged', async () => {
	const path = freshDirectory();
	writeFileSync(join(path, 'lock.file'), 'x'.repeat(5_000));
	await assert.rejects(lock(path, 'm1'), {
		reason: 'data_dir_unusable',
		message: /--data-dir=.*cannot lock lock\.file: it must be an empty file/,
	});
	assert.equal(statSync(join(path, 'lock.file')).size, 5_000);
});

test('directory lock: only an empty file remains after a release', async () => {
	const path = freshDirectory();
	await (await lock(path, 'm1')).lock?.release();
	assert.deepEqual([readdirSync(path), statSync(join(path, 'lock.file')).size], [['lock.file'], 0]);
});

test("directory lock: the holder's host is shown only if it is not the local one", () => {
	assert.deepEqual(
		['pod-7', hostname(), null].map((host) => describeHolder({ pid: 1, name: 'm1', host })),
		['process 1 on host "pod-7", member "m1"', 'process 1, member "m1"', 'process 1, member "m1"'],
	);
});

for (const kind of KINDS) {
	test(`directory lock: ${kind}: another process is rejected while the holder lives, and learns the holder`, async () => {
		const path = freshDirectory();
		const holder = await holdInOtherProcess(path, null, kind);
		assert.deepEqual(await lock(path, 'second', kind), { lock: null, holder: { pid: holder.pid, name: 'apart', host: hostname() } });
		await holder.kill();
	});

	test(`directory lock: ${kind}: the holder keeps the lock if the lock file is deleted`, async () => {
		const path = freshDirectory();
		const holder = await holdInOtherProcess(path, null, kind);
		rmSync(join(path, 'lock.file'));
		assert.equal((await lock(path, 'second', kind)).lock, null);
		await holder.kill();
	});

	test(`directory lock: ${kind}: a killed holder releases the lock`, async () => {
		const path = freshDirectory();
		await (await holdInOtherProcess(path, null, kind)).kill();
		const taken = await lock(path, 'second', kind);
		assert.notEqual(taken.lock, null);
		await taken.lock?.release();
	});

	test(`directory lock: ${kind}: a stopped holder keeps the lock`, async () => {
		const path = freshDirectory();
		const holder = await holdInOtherProcess(path, null, kind);
		holder.stop();
		assert.deepEqual(await lock(path, 'second', kind), { lock: null, holder: null });
		await holder.kill();
	});

	test(`directory lock: ${kind}: exactly one of many concurrent attempts succeeds`, async () => {
		const path = freshDirectory();
		const results = await Promise.all(Array.from({ length: 8 }, (_, i) => lock(path, `m${i}`, kind)));
		const taken = results.filter((result) => result.lock !== null);
		assert.equal(taken.length, 1);
		await taken[0]?.lock?.release();
	});

	test(`directory lock: ${kind}: a symlink to the directory shares its lock`, async () => {
		const path = freshDirectory();
		const taken = await lock(path, 'first', kind);
		symlinkSync(path, `${path}-link`);
		assert.equal((await lock(`${path}-link`, 'second', kind)).lock, null);
		await taken.lock?.release();
	});
}

test('directory lock: the holder sends its PID and name to a process that connects', async () => {
	const path = freshDirectory();
	const taken = await lockDirectory(path, { pid: 17, name: 'first', host: 'pod-1' }, 'file');
	const result = await lockDirectory(path, { pid: 18, name: 'second', host: 'pod-2' }, 'file');
	assert.deepEqual(result, { lock: null, holder: { pid: 17, name: 'first', host: 'pod-1' } });
	await taken.lock?.release();
});

test('directory lock: a holder that sends garbage still holds the lock', async () => {
	const path = freshDirectory();
	const server = createServer((socket) => socket.end('nonsense\n')).listen(join(path, 'lock.sock'));
	await once(server, 'listening');
	assert.deepEqual(await lockDirectory(path, { pid: 18, name: 'second', host: 'pod-2' }, 'file'), { lock: null, holder: null });
	server.close();
});

test('directory lock: a directory whose path is too long for a socket is still locked', async () => {
	const path = join(base, 'x'.repeat(120));
	mkdirSync(path);
	const first = await lock(path, 'm1', 'file');
	assert.deepEqual(await lock(path, 'm2', 'file'), { lock: null, holder: { pid: process.pid, name: 'm1', host: 'here' } });
	await first.lock?.release();
});
