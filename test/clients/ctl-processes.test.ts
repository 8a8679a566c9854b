/**
 * Tests `quorate ctl` as a real process: commands that wait for changes or signals, run other commands, read interactive input or lose their server.
 */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http2';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { orNull } from '../../src/base/reason.ts';
import { makeTempDirectory, trackChild } from '../support/cleanup.ts';
import { eventually } from '../support/eventually.ts';
import { type Member, startMember } from '../support/members/member.ts';
import { freePort } from '../support/network/free-ports.ts';
import { Relay } from '../support/network/relay.ts';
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

	/** Resolves with the exit code, once the process has exited and printed its error. */
	async failure(): Promise<number | null> {
		await eventually(() => this.child.exitCode !== null && this.stderr.endsWith('\n'), { what: 'the command to fail' });
		return this.child.exitCode;
	}

	async end(signal: NodeJS.Signals): Promise<number | NodeJS.Signals> {
		const exited = once(this.child, 'exit');
		this.child.kill(signal);
		const [code, by] = await exited;
		return code ?? by;
	}
}

/**
 * Holds a lock with a shell that has a child, a child that ignores SIGTERM, and an orphan. Returns the lock's key, and a function that returns those of
 * the four processes that still run.
 */
async function lockWithChildren(flags: readonly string[]) {
	const script = `echo $ETCD_LOCK_KEY; echo $$; sleep 600 & echo $!; (sleep 600 & echo $!); sh -c 'trap "" TERM; echo $$; exec sleep 600' & wait`;
	const holder = new CtlProcess(['lock', ...flags, '--', 'sh', '-c', script]);
	const [key = '', ...pids] = await holder.lines(5);
	const running = () => pids.filter((pid) => /\) [^Z]/.test(orNull(() => readFileSync(`/proc/${pid}/stat`, 'utf8')) ?? ''));
	after(() => running().map((pid) => process.kill(Number(pid), 'SIGKILL')));
	return { holder, key, running };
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

	const losses = {
		'its lease is revoked': (key: string) => prepare('lease', 'revoke', key.split('/')[1] ?? ''),
		'its key is deleted': (key: string) => prepare('del', key),
	};
	for (const [i, [cause, lose]] of Object.entries(losses).entries()) {
		test(`lock ends its command and all descendants, and fails, if ${cause}`, async () => {
			const { holder, key, running } = await lockWithChildren([`lost-${i}`]);
			await lose(key);
			assert.deepEqual([await holder.failure(), running()], [1, []]);
			assert.match(holder.stderr, /^Error: lost-.* was lost, because its .*; sh was ended\n$/);
		});

		test(`elect fails if ${cause}`, async () => {
			const leader = new CtlProcess(['elect', `deposed-${i}`, 'one']);
			await lose((await leader.lines(1))[0] ?? '');
			assert.equal(await leader.failure(), 1);
		});
	}

	test('a lock holder that is cut off ends its command before the next holder starts', async (t) => {
		const relay = await Relay.open(member.clientUrl);
		t.after(() => relay.close());
		const { holder, running } = await lockWithChildren(['cut', '--ttl=5', `--endpoints=${relay.url}`]);
		relay.cut();
		await prepare('lock', 'cut', 'true');
		assert.deepEqual([running(), await holder.failure()], [[], 1]);
		assert.match(holder.stderr, /its lease could not be renewed in time/);
	});

	test('a lock is kept if the first of two endpoints hangs', async (t) => {
		const relay = await Relay.open(member.clientUrl);
		t.after(() => relay.close());
		const holder = new CtlProcess([
			'lock',
			'kept',
			'--ttl=6',
			`--endpoints=${relay.url},${member.clientUrl}`,
			'--',
			'sh',
			'-c',
			'echo began; sleep 7',
		]);
		await holder.lines(1);
		relay.freeze();
		assert.deepEqual([(await once(holder.child, 'exit'))[0], holder.stderr], [0, '']);
	});

	test('a lock is kept if the RTT to both endpoints jumps to 1.3 s', async (t) => {
		const relays = await Promise.all([Relay.open(member.clientUrl), Relay.open(member.clientUrl)]);
		t.after(() => Promise.all(relays.map((relay) => relay.close())));
		const endpoints = relays.map(({ url }) => url).join();
		const holder = new CtlProcess(['lock', 'slow', '--ttl=5', `--endpoints=${endpoints}`, '--', 'sh', '-c', 'echo began; sleep 7']);
		await holder.lines(1);
		for (const relay of relays) {
			relay.delayMilliseconds = 1_300;
		}
		assert.deepEqual([(await once(holder.child, 'exit'))[0], holder.stderr], [0, '']);
	});

	test('lease keep-alive leaves a first endpoint that hangs after the handshake', async (t) => {
		const silent = createServer().on('stream', (stream) => stream.on('error', () => {}));
		await once(silent.listen(0, '127.0.0.1'), 'listening');
		t.after(() => silent.close());
		const [, id] = (await ctl(['lease', 'grant', '60'])).stdout.split(' ');
		const { stdout } = await ctl(['lease', 'keep-alive', '--once', id, `--endpoints=127.0.0.1:${silent.address().port},${member.clientUrl}`]);
		assert.equal(stdout, `lease ${id} keepalived with TTL(60)\n`);
	});

	test('after SIGTERM, lock ends all descendants before it releases the lock', async () => {
		const { holder, running } = await lockWithChildren(['stopped', '--ttl=3']);
		holder.child.kill('SIGTERM');
		await prepare('lock', 'stopped', 'true');
		assert.deepEqual(running(), []);
	});

	test('the command and its descendants end if lock is killed', async () => {
		const { holder, running } = await lockWithChildren(['ended']);
		await holder.end('SIGKILL');
		await eventually(() => running().length === 0, { what: 'the end of the processes' });
	});

	test('a command that succeeds may leave a process running', async () => {
		const { code, stdout } = await ctl(['lock', 'daemon', '--', 'sh', '-c', 'sleep 600 >/dev/null 2>&1 & echo $!']);
		await prepare('lock', 'daemon', 'sleep', '1');
		assert.match(readFileSync(`/proc/${Number(stdout)}/stat`, 'utf8'), /\) S/);
		process.kill(Number(stdout));
		assert.equal(code, 0);
	});

	test('the command of a nested lock gets the key of the inner lock', async () => {
		const { stdout } = await ctl(['lock', 'inner', 'printenv', 'ETCD_LOCK_KEY'], { env: { ETCD_LOCK_KEY: 'outer/1' } });
		assert.match(stdout, /^inner\//);
	});

	test('a misspelled subcommand fails', async () => {
		const { code, stderr } = await ctlInProcess(['snapshot', 'svae', 'b.db'], '');
		assert.equal(code, 1);
		assert.match(stderr, /^Error: unknown command "svae" for "quorate ctl snapshot"/);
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
