/** Starts quorate with a major version of Node that the other tests do not run on. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory } from '../support/cleanup.ts';
import { startMember } from '../support/members/member.ts';
import { installNode } from '../support/processes/node-versions.ts';
import { run } from '../support/processes/run.ts';

const NEWER = '26.10.0';
const NODE = installNode(NEWER);
const WARNING = `running on Node ${NEWER}, on which quorate is not tested`;

/** Returns a copy of the build, as `npm install --omit=optional` would leave it. */
function withoutPinnedNode(): string {
	const root = makeTempDirectory('unpinned');
	for (const name of ['dist', 'package.json']) {
		cpSync(name, join(root, name), { recursive: true });
	}
	mkdirSync(join(root, 'node_modules'));
	for (const name of readdirSync('node_modules').filter((each) => !each.startsWith('node-linux-'))) {
		symlinkSync(resolve('node_modules', name), join(root, 'node_modules', name));
	}
	return root;
}

const versionIn = (metrics: string): string | undefined => /server_go_version="node(.*?)"/.exec(metrics)?.[1];

for (const { title, root, version, warns } of [
	{ title: 'switches to the pinned Node', root: resolve(), version: process.versions.node, warns: false },
	{ title: 'continues without the pinned Node', root: withoutPinnedNode(), version: NEWER, warns: true },
]) {
	const launcher = join(root, 'dist/src/cli/launcher.js');

	test(`newer Node: a member ${title}`, async (t) => {
		const member = await startMember({ wrap: (_, [, ...flags]) => ({ command: NODE, args: [launcher, ...flags] }) });
		t.after(() => member.kill());
		assert.equal(versionIn(await (await fetch(`${member.clientUrl}/metrics`)).text()), version);
		assert.equal(member.lines.join().includes(WARNING), warns);
	});

	test(`newer Node: etcdctl ${title}`, async (t) => {
		const member = await startMember();
		t.after(() => member.kill());
		const etcdctl = join(makeTempDirectory('bin'), 'etcdctl');
		symlinkSync(launcher, etcdctl);
		const { stdout, stderr } = await run(NODE, [
			etcdctl,
			`--endpoints=${member.clientUrl}`,
			'lock',
			'a',
			'--',
			'sh',
			'-c',
			'/proc/$PPID/exe --version',
		]);
		assert.deepEqual([stdout, stderr], [`v${version}\n`, '']);
	});

	test(`newer Node: quorate/testing ${title}`, async () => {
		const script = `await using cluster = await (await import('quorate/testing')).startCluster();
			console.log(await (await fetch(cluster.endpoints[0] + '/metrics')).text());`;
		const { stdout, stderr } = await run(NODE, ['--input-type=module', '-e', script], { cwd: root });
		assert.deepEqual([versionIn(stdout), stderr.includes(WARNING)], [version, warns], stderr);
	});
}

/** Runs a bash script in a temporary directory. "$@" is the quorate command on the newer Node, called through a link as npm installs it. */
async function inShell(script: string): Promise<string> {
	const cwd = makeTempDirectory('shell');
	symlinkSync(resolve('dist/src/cli/launcher.js'), join(cwd, 'quorate'));
	const { stdout, stderr } = await run('timeout', ['30', 'bash', '-c', script, 'bash', NODE, join(cwd, 'quorate')], { cwd });
	return stdout + stderr;
}

test('newer Node: `pgrep -f` finds a command by the name that it was called with', async (t) => {
	const member = await startMember();
	t.after(() => member.kill());
	assert.match(await inShell(`"$@" ctl --endpoints=${member.clientUrl} lock a -- sh -c 'xargs -0 </proc/$PPID/cmdline'`), /quorate ctl/);
});

test('newer Node: an inherited file lock stays held', async (t) => {
	const member = await startMember();
	t.after(() => member.kill());
	const probe = "sh -c 'flock --nonblock file echo free || echo held'";
	assert.equal(await inShell(`flock --no-fork file "$@" ctl --endpoints=${member.clientUrl} lock a -- ${probe}`), 'held\n');
});

test('newer Node: a script that imports the launcher runs once', async () => {
	const wrapper = `echo "console.log('wrapper'); await import('./quorate')" >wrapper.mjs`;
	assert.match(await inShell(`${wrapper}; "$1" wrapper.mjs etcdctl version`), /^wrapper\netcdctl version/);
});

test("newer Node: a command runs under Node's permission model", async () => {
	assert.match(await inShell('NODE_OPTIONS="--permission --allow-fs-read=*" "$@" etcdctl version'), /^etcdctl version/);
});

for (const script of [
	'"$@" config check --config-file /dev/fd/7 7< <(CONTENT)',
	'ETCD_CONFIG_FILE=/dev/fd/7 "$@" config check 7< <(CONTENT)',
	'"$@" config check --config-file <(CONTENT)',
	'exec 7< <(CONTENT); exec "$@" config check --config-file /proc/$$/fd/7',
	'ln -s /dev/fd/7 link; "$@" config check --config-file link 7< <(CONTENT)',
	'ln -s /dev/fd/7 link; CONTENT >file; "$@" config check --config-file link 7<file',
]) {
	test(`newer Node: an inherited descriptor is read in: ${script}`, async () => {
		assert.match(await inShell(`${script.replace('CONTENT', 'echo "heartbeat-interval: marker"')} || true`), /marker/);
	});
}
