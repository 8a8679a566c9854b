/** Starts a member with major versions of Node that are newer than the pinned one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startMember } from '../support/members/member.ts';
import { installNode } from '../support/processes/node-versions.ts';

for (const { version, warns } of [
	{ version: '25.9.0', warns: true },
	{ version: '26.10.0', warns: false },
]) {
	test(`newer Node: a member stays on Node ${version}, ${warns ? 'with' : 'without'} a warning`, async (t) => {
		const command = installNode(version);
		const member = await startMember({ wrap: (_, [, ...flags]) => ({ command, args: ['dist/src/cli/launcher.js', ...flags] }) });
		t.after(() => member.kill());
		assert.ok((await (await fetch(`${member.clientUrl}/metrics`)).text()).includes(`server_go_version="node${version}"`));
		assert.equal(member.lines.join().includes(`Node ${version} is untested`), warns);
	});
}
