/** Starts a member and ctl with other versions of Node than the pinned one. */
import assert from 'node:assert/strict';
import { cpSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory } from '../support/cleanup.ts';
import { startMember } from '../support/members/member.ts';
import { installNode } from '../support/processes/node-versions.ts';
import { run } from '../support/processes/run.ts';

const LAUNCHER = 'dist/src/cli/launcher.js';
const PINNED = process.versions.node;

for (const [version, expected] of Object.entries({ '20.20.2': PINNED, '24.24.0': PINNED, '26.10.0': '26.10.0' })) {
	test(`other Node: started with Node ${version}, a member runs on ${expected}, and ctl works`, async (t) => {
		const command = installNode(version);
		const member = await startMember({ wrap: (_, [, ...flags]) => ({ command, args: [LAUNCHER, ...flags] }) });
		t.after(() => member.kill());
		assert.ok((await (await fetch(`${member.clientUrl}/metrics`)).text()).includes(`server_go_version="node${expected}"`));
		const { stdout, stderr } = await run(command, [LAUNCHER, 'ctl', `--endpoints=${member.clientUrl}`, 'lock', 'name', 'echo', 'locked']);
		assert.equal(stdout, 'locked\n', stderr);
	});
}

test('other Node: ctl keeps bytes that are not UTF-8, and inherited descriptors, across the switch', async (t) => {
	const member = await startMember();
	t.after(() => member.kill());
	const script = `ctl="$0 ${LAUNCHER} ctl --endpoints=${member.clientUrl}"; $ctl put $'k\\xff' $'\\xfe' >&2; $ctl get k --prefix --hex
		$0 ${LAUNCHER} config check --config-file /dev/fd/3 3<<< 'name: inherited' | grep -c '^name: "inherited"'`;
	const { stdout, stderr } = await run('bash', ['-c', script, installNode('20.20.2')]);
	assert.equal(stdout, '\\x6b\\xff\n\\xfe\n1\n', stderr);
});

test('other Node: without the pinned binary, the launcher names the version that it requires', async () => {
	const folder = makeTempDirectory('unpinned');
	cpSync('dist/src/cli', join(folder, 'dist/src/cli'), { recursive: true });
	const { stderr } = await run(installNode('20.20.2'), [join(folder, LAUNCHER), '--version']);
	assert.match(stderr, /requires Node 26 or later, but this is 20\.20\.2, and the npm package .* is not installed/);
});

for (const version of ['20.20.2', '26.10.0']) {
	test(`other Node: ctl runs on ${version} after the process title has been set`, async (t) => {
		const member = await startMember();
		t.after(() => member.kill());
		const { stdout, stderr } = await run(installNode(version), ['--title=q', LAUNCHER, 'ctl', `--endpoints=${member.clientUrl}`, 'put', 'k', 'v']);
		assert.equal(stdout, 'OK\n', stderr);
	});

	test(`other Node: ctl refuses a key on ${version} if the process title has overwritten its bytes`, async () => {
		const { code, stderr } = await run('bash', ['-c', `$0 --title=q ${LAUNCHER} ctl put $'k\\xff' v`, installNode(version)]);
		assert.deepEqual([code, /not valid UTF-8.*process title/.test(stderr)], [1, true], stderr);
	});
}

test("other Node: the switch does not run a process manager's wrapper again", async () => {
	const wrapper = join(makeTempDirectory('manager'), 'wrapper.mjs');
	writeFileSync(wrapper, `console.error('wrapper'); await import('${resolve(LAUNCHER)}');`);
	const { stdout, stderr } = await run(installNode('20.20.2'), [wrapper, '--version']);
	assert.deepEqual([/quorate/i.test(stdout), stderr], [true, 'wrapper\n']);
});
