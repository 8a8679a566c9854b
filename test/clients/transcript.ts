/** Runs a real client's commands against one system and records what a user would see, so that two systems can be compared as text. */
import assert from 'node:assert/strict';
import type { Member } from '../support/members/member.ts';
import { runSequentially, type ShortCommand } from '../support/processes/run-sequentially.ts';
import type { Rule } from './known-differences.ts';
import { known } from './known-differences.ts';
import type { Pair } from './pair.ts';

export type Command = ShortCommand;

/** Sends all requests in sequence from one curl process, and prints each exit code. One process per request would dominate the run time. */
export function inOneCurl(requests: readonly (readonly string[])[]): Command {
	return {
		program: 'curl',
		args: requests.flatMap((args, i) => [...(i === 0 ? [] : ['--next']), ...args, '-w', '\n-- %{http_code}, exit: %{exitcode}\n']),
	};
}

/** Flags for etcdctl with ETCDCTL_API=2. Its default timeout is 2 s, which a password check alone can take on a busy machine. */
export const LONG_TIMEOUTS: readonly string[] = ['--timeout', '60s', '--total-timeout', '120s'];

/** Runs the commands in sequence, and returns their output and exit codes. A client that is not installed fails the test. */
export async function record(member: Member, commands: readonly Command[], rules: readonly Rule[]): Promise<string> {
	const results = await runSequentially(commands);
	const lines = commands.flatMap(({ program, args }, i) => {
		const { stdout = '', stderr = '', code } = results[i] ?? {};
		return [`$ ${program} ${args.join(' ')}`, stdout, `-- stderr: ${stderr}`, `-- exit: ${code}`];
	});
	return lines.map((text) => normalise(member, text, rules)).join('\n');
}

/** Masks the member's addresses, and then applies `rules`. */
export function normalise(member: Member, output: string, rules: readonly Rule[]): string {
	return [...addressRules(member), ...rules].reduce((text, rule) => rule(text), output);
}

function addressRules(member: Member): Rule[] {
	return [[member.clientUrl, 'CLIENT'] as const, [member.peerUrl, 'PEER'] as const].map(([url, name]) =>
		known('addresses', new RegExp(new URL(url).host.replaceAll('.', '\\.'), 'g'), name),
	);
}

export interface Scenario {
	readonly commands: readonly Command[];
	readonly rules: readonly Rule[];
}

/**
 * Runs a scenario on both systems and asserts equal transcripts. `scenario` is called once per system, so that it can use that system's addresses.
 */
export async function compare(pair: Pair, scenario: (member: Member) => Promise<Scenario> | Scenario): Promise<void> {
	const [actual, expected] = await Promise.all([recordOn(pair.quorate, scenario), recordOn(pair.etcd, scenario)]);
	assert.equal(actual, expected, 'the transcripts of quorate (actual) and etcd (expected) differ');
}

async function recordOn(member: Member, scenario: (member: Member) => Promise<Scenario> | Scenario): Promise<string> {
	const { commands, rules } = await scenario(member);
	return record(member, commands, rules);
}
