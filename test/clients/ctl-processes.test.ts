/**
 * Tests `quorate ctl` as a real process: commands that wait for changes or signals, run other commands, read interactive input or lose their server.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory, trackChild } from '../support/cleanup.ts';
import { type Member, startMember } from '../support/members/member.ts';
import { freePort } from '../support/network/free-ports.ts';
import { cleanEnvironment, type RunResult, run } from '../support/processes/run.ts';
import { ctlInProcess } from './ctl/transcript.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const WITHIN = { timeout: 600_000 };
/** Node arguments that start quorate: from source, or from the build if QUORATE_DIST=1. */
const LAUNCHER_ARGS =
	process.env['QUORATE_DIST'] === '1'
		? [join(ROOT, 'dist/src/cli/launcher.js')]
		: ['--import', import.meta.resolve('tsx'), join(ROOT, 'src/cli/launcher.ts')];

let member: Member;

function ctl(
	args: readonly string[],
	options: { readonly input?: string; readonly env?: Readonly<Record<string, string>> } = {},
): Promise<RunResult> {
	const { input = '', env = {} } = options;
	return run(process.execPath, [...LAUNCHER_ARGS, 'ctl', ...args], { input, env: { ETCDCTL_ENDPOINTS: member.clientUrl, ...env } });
}

/** Runs a setup command in this process. */
async function prepare(...args: readonly string[]): Promise<void> {
	const { code, stderr } = await ctlInProcess(['--endpoints', member.clientUrl, ...args], '');
	assert.equal(code, 0, stderr);
}

/** A running `quorate ctl` process whose output is collected as it arrives. */
class CtlProcess {
	readonly child: ChildProcess;
	stdout = '';
	stderr = '';

	constructor(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
		this.child = spawn(process.execPath, [...LAUNCHER_ARGS, 'ctl', ...args], {
			env: cleanEnvironment({ ETCDCTL_ENDPOINTS: member.clientUrl, ...env }),
			stdio: 'pipe',
		});
		trackChild(this.child);
		this.child.stdout?.setEncoding('utf8').on('data', (text: string) => {
			this.stdout += text;
		});
		this.child.stderr?.setEncoding('utf8').on('data', (text: string) => {
			this.stderr += text;
		});
	}

	/** Resolves with the first `count` lines of output once they have arrived. */
	async lines(count: number): Promise<readonly string[]> {
		while (this.stdout.split('\n').length <= count) {
			await Promise.race([
				once(this.child.stdout as NodeJS.ReadableStream, 'data'),
				once(this.child, 'exit').then(() => assert.fail(`the process exited early: ${this.stderr}`)),
			]);
		}
		return this.stdout.split('\n').slice(0, count);
	}

	async end(signal: NodeJS.Signals): Promise<number | NodeJS.Signals> {
		const exited = once(this.child, 'exit');
		this.child.kill(signal);
		const [code, by] = await exited;
		return code ?? by;
	}
}

describe('clients: quorate ctl: processes', WITHIN, () => {
	before(async () => {
		member = await startMember();
		await prepare('put', 'foo', 'bar');
	});
	after(async () => {
		member.client.close();
		await member.kill();
	});

	test('a watch runs a command for each change, and passes the change in environment variables', async () => {
		const args = ['watch', '--rev=1', '--', 'sh', '-c', 'echo $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $ETCD_WATCH_VALUE'];
		const watch = new CtlProcess(args, { ETCDCTL_WATCH_KEY: 'foo' });
		assert.deepEqual(await watch.lines(4), ['PUT', 'foo', 'bar', '"PUT" "foo" "bar"']);
		assert.equal(await watch.end('SIGINT'), 'SIGINT');
	});

	test('a watch misses no event across a restart of its member', async () => {
		await prepare('put', 'again/1', 'a');
		const watch = new CtlProcess(['watch', '--prefix', 'again/', '--rev=1']);
		await watch.lines(3);
		await member.kill();
		await member.start();
		await prepare('put', 'again/2', 'b');
		assert.deepEqual(await watch.lines(6), ['PUT', 'again/1', 'a', 'PUT', 'again/2', 'b']);
		assert.match(watch.stderr, /^Warning: .*the watch will resume when a server is reachable\n$/);
		await watch.end('SIGINT');
	});

	test('an interactive watch accepts one command per line', async () => {
		const watch = new CtlProcess(['watch', '-i']);
		watch.child.stdin?.write('watch foo --rev=1\n');
		await watch.lines(3);
		watch.child.stdin?.write('watch --prefix fo --rev=1 -- echo seen\n');
		assert.deepEqual((await watch.lines(7)).slice(3), ['PUT', 'foo', 'bar', 'seen']);
		const exited = once(watch.child, 'exit');
		watch.child.stdin?.end();
		assert.deepEqual(await exited, [3, null]);
	});

	test('a lock is held until a signal arrives, and then passes to the next waiter', async () => {
		const first = new CtlProcess(['lock', 'jobs']);
		const [key = ''] = await first.lines(1);
		const second = new CtlProcess(['lock', 'jobs', 'sh', '--', '-c', 'echo $ETCD_LOCK_KEY']);
		assert.match(key, /^jobs\/[0-9a-f]+$/);
		assert.equal(second.stdout, '');
		assert.equal(await first.end('SIGTERM'), 0);
		assert.match((await second.lines(1))[0] ?? '', /^jobs\/[0-9a-f]+$/);
	});

	test('lock exits with the exit code of its command', async () => {
		const { code, stderr } = await ctl(['lock', 'codes', '--', 'sh', '-c', 'exit 7']);
		assert.deepEqual([code, stderr], [7, 'Error: exit status 7\n']);
	});

	test('an election observer sees the leader and then its successor', async () => {
		const listener = new CtlProcess(['elect', '-l', 'chief']);
		const one = new CtlProcess(['elect', 'chief', 'one']);
		await one.lines(2);
		const two = new CtlProcess(['elect', 'chief', 'two']);
		assert.equal((await listener.lines(2))[1], 'one');
		assert.equal(await one.end('SIGINT'), 0);
		assert.equal((await two.lines(2))[1], 'two');
		assert.equal((await listener.lines(4))[3], 'two');
		assert.deepEqual([await two.end('SIGINT'), await listener.end('SIGINT')], [0, 0]);
	});

	test('a mirror copies the existing keys, and then each change, to another prefix', async () => {
		await prepare('put', '/from/a', '1');
		const mirror = new CtlProcess(['make-mirror', '--prefix=/from/', '--dest-prefix=/to/', member.clientUrl]);
		const watch = new CtlProcess(['watch', '--prefix', '/to/', '--rev=1']);
		await watch.lines(3);
		await prepare('put', '/from/b', '2');
		await watch.lines(6);
		await prepare('del', '/from/a');
		assert.deepEqual(await watch.lines(9), ['PUT', '/to/a', '1', 'PUT', '/to/b', '2', 'DELETE', '/to/a', '']);
		await Promise.all([mirror.end('SIGINT'), watch.end('SIGINT')]);
	});

	test('a snapshot file is readable only by its owner, reports its size, and cannot be restored if corrupt', async () => {
		const file = join(makeTempDirectory('snapshot'), 'backup.db');
		assert.equal((await ctl(['snapshot', 'save', file])).code, 0);
		assert.equal(statSync(file).mode & 0o777, 0o600);
		const { stdout } = await ctl(['snapshot', 'status', file, '-w', 'json']);
		// As in etcdutl, the size excludes the trailing SHA-256.
		assert.equal(JSON.parse(stdout).totalSize, statSync(file).size - 32);
		const damaged = readFileSync(file);
		damaged[damaged.length - 1] = (damaged.at(-1) ?? 0) ^ 1;
		writeFileSync(file, damaged);
		const refused = await ctl(['snapshot', 'restore', file, '--data-dir', join(makeTempDirectory('restored'), 'data')]);
		assert.notEqual(refused.code, 0);
	});

	test('binary keys and values are preserved', async () => {
		const shell = `"$@" ctl put "$(printf 'k\\377')" "$(printf 'v\\376')" && "$@" ctl get --prefix k --hex`;
		const { stdout } = await run('sh', ['-c', shell, 'sh', process.execPath, ...LAUNCHER_ARGS], { env: { ETCDCTL_ENDPOINTS: member.clientUrl } });
		assert.equal(stdout, 'OK\n\\x6b\\xff\n\\x76\\xfe\n');
	});

	test('the timeout error names the unreachable address', async () => {
		const port = await freePort();
		const { code, stderr } = await ctl(['--endpoints', `127.0.0.1:${port}`, '--command-timeout=300ms', 'put', 'a', 'b']);
		assert.equal(code, 1);
		assert.match(stderr, new RegExp(`^Error: context deadline exceeded \\(.*${port}.*ECONNREFUSED`));
	});

	test('a flag overrides an environment variable, and an unknown variable causes a warning', async () => {
		const { stdout, stderr } = await ctl(['get', 'foo', '--write-out=simple'], { env: { ETCDCTL_WRITE_OUT: 'json', ETCDCTL_ENDPOINT: 'x' } });
		assert.deepEqual([stdout, stderr], ['foo\nbar\n', 'Warning: unrecognized environment variable ETCDCTL_ENDPOINT\n']);
	});
});
