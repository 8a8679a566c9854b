/** Starts a member and ctl with other versions of Node than the pinned one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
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
