/** Runs the README's examples of a multi-core daemon as printed. A shell function named quorate adds free ports and a data directory. */
// Needs: linux
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { blockWith } from '../../support/manual/shell-pages.ts';
import { type Command, quorateCommand, startMember } from '../../support/members/member.ts';
import { toShellCommand } from '../../support/members/releases.ts';

const README = readFileSync(new URL('../../../README.md', import.meta.url), 'utf8');
const ADDRESS_FLAG = /^--(name|data-dir|initial-cluster|[a-z-]+-urls)=/;

/** With --config-file, a member ignores its other flags, so the addresses are also appended to the file. */
function exampleCommand(example: string, memberArguments: readonly string[]): Command {
	const flags = memberArguments.filter((argument) => ADDRESS_FLAG.test(argument));
	const settings = flags.map((flag) => flag.replace(ADDRESS_FLAG, '$1: ')).join('\n');
	const script = `set -e
cd '${makeTempDirectory('readme')}'
quorate() {
	echo '${settings}' >> quorate.yml
	exec ${toShellCommand(quorateCommand(flags))} "$@"
}
${blockWith(README, example)}`;
	return { command: 'bash', args: ['-c', script] };
}

for (const { example, threads } of [
	// The default number of API workers depends on the machine.
	{ example: 'quorate --placement own', threads: /^raft log store peer watch( api)+$/ },
	{ example: 'quorate --config-file', threads: /^raft\+log peer store watch watch api api api api$/ },
]) {
	test(`README: ${example} serves requests with the described threads`, async () => {
		const member = await startMember({ wrap: (_command, args) => exampleCommand(example, args) });
		try {
			await member.client.put('message', 'Hello world');
			assert.equal(await member.client.get('message'), 'Hello world');
			const started = JSON.parse(member.lines.find((line) => line.includes('"threads":')));
			assert.match(started.threads.join(' ').replaceAll(/\/\d+/g, ''), threads);
		} finally {
			await member.stop();
			member.client.close();
		}
	});
}
