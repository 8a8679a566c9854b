/**
 * Runs etcdctl's membership commands against a single member of quorate and of Debian's etcd. Apart from IDs and addresses, the output and exit codes
 * must be equal.
 */
// Tier: extended

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { etcdctl } from '../support/clients/etcdctl.ts';
import type { Member } from '../support/members/member.ts';
import { DEAD_URL, DEAD_URL_2, DEAD_URL_3 } from '../support/network/dead-urls.ts';
import { known, type Rule } from './known-differences.ts';
import { usePair } from './pair.ts';

interface CommandResult {
	readonly code: number | null;
	readonly stdout: string;
	/** Excludes etcdctl's own log lines. */
	readonly stderr: string;
}

const NEW_PEER = DEAD_URL;
const OTHER_PEER = DEAD_URL_2;
const LEARNER_PEER = DEAD_URL_3;

/** Lists that are sorted by ID can have any order, and a short ID is padded with spaces. */
const RULES: readonly Rule[] = [
	known('ids', /^(.*\bETCD_INITIAL_CLUSTER=")(.*)"$/gm, (_all, before = '', members = '') => `${before}${members.split(',').sort().join()}"`),
	known('ids', / *\b[0-9a-f]{12,16}\b/g, ' ID'),
	known('learner-update', /(, unstarted, .*), (?:true|false)$/gm, '$1, LEARNER'),
	known('same-second', /member ID already exist$/gm, 'Peer URLs already exists'),
	known('addresses', /http:\/\/127\.0\.0\.1:\d{4,5}/g, 'URL'),
];

/** SELF stands for the ID of the member that gets the request, SELF_URL for its peer URL, and LEARNER for the ID of the added learner. */
const V3: readonly (readonly string[])[] = [
	['member', 'add', 'm2', '--peer-urls', 'SELF_URL'],
	['member', 'add', 'm2', '--peer-urls', '127.0.0.1:2380'],
	['member', 'add', 'm2', '--peer-urls', 'http://127.0.0.1'],
	['member', 'add', 'm2', '--peer-urls', 'ftp://127.0.0.1:1'],
	['member', 'remove', 'dead'],
	['member', 'remove', 'SELF'],
	['member', 'update', 'dead', '--peer-urls', NEW_PEER],
	['member', 'promote', 'dead'],
	['member', 'promote', 'SELF'],
	['member', 'add', 'm2', '--learner', '--peer-urls', LEARNER_PEER],
	['member', 'add', 'm3', '--learner', '--peer-urls', OTHER_PEER],
	['member', 'add', 'm3', '--peer-urls', LEARNER_PEER],
	['member', 'promote', 'LEARNER'],
	['member', 'update', 'LEARNER', '--peer-urls', 'SELF_URL'],
	['member', 'update', 'LEARNER', '--peer-urls', NEW_PEER],
	['member', 'list'],
	['member', 'remove', 'LEARNER'],
	['member', 'remove', 'LEARNER'],
	['member', 'update', 'LEARNER', '--peer-urls', OTHER_PEER],
	['move-leader', 'dead'],
];

const V2: readonly (readonly string[])[] = [
	['member', 'add', 'm2', 'SELF_URL'],
	['member', 'remove', 'dead'],
	['member', 'update', 'dead', NEW_PEER],
	['member', 'remove', 'SELF'],
	['member', 'update', 'SELF', NEW_PEER],
	['member', 'update', 'SELF', 'SELF_URL'],
	['member', 'list'],
];

async function play(member: Member, commands: readonly (readonly string[])[], api: '2' | '3'): Promise<readonly CommandResult[]> {
	const ids = new Map([['SELF_URL', member.peerUrl]]);
	const results: CommandResult[] = [];
	for (const command of commands) {
		for (const listed of await member.client.memberList()) {
			ids.set(listed.peerUrls[0] === LEARNER_PEER ? 'LEARNER' : listed.name === '' ? listed.id : 'SELF', listed.id);
		}
		const { code, stdout, stderr } = await etcdctl(
			[member.clientUrl],
			command.map((arg) => ids.get(arg) ?? arg),
			api,
		);
		results.push({ code, stdout: normalizeOutput(stdout), stderr: normalizeOutput(stderr) });
	}
	return results;
}

function normalizeOutput(output: string): string {
	const lines = output.split('\n').filter((line) => !line.startsWith('{"level"'));
	const text = RULES.reduce((current, rule) => rule(current), lines.join('\n'));
	// Members are listed in the order of their IDs (known-differences.md, `ids`).
	return text.split('\n').sort().join('\n');
}

describe('clients: member changes', () => {
	const pair = usePair({ title: 'default', flags: {} });
	// The v2 commands run first, because they leave the single member unchanged.
	for (const [api, commands] of [
		['2', V2],
		['3', V3],
	] as const) {
		test(`clients: member changes: etcdctl v${api} prints the same output as with etcd`, async () => {
			const { quorate, etcd } = pair();
			const responses = await Promise.all([play(quorate, commands, api), play(etcd, commands, api)]);
			for (const [i, command] of commands.entries()) {
				assert.deepEqual(responses[0][i], responses[1][i], command.join(' '));
			}
		});
	}
});
