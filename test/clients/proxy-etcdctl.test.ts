/** Compares the output and exit codes of etcdctl through two proxies: quorate's in front of quorate, and etcd's in front of etcd. */
// Tier: extended
import { after, before, describe, test } from 'node:test';
import type { Member } from '../support/members/member.ts';
import { type ProxyProcess, startEtcdProxy, startProxy } from '../support/members/proxies.ts';
import { known, type Rule } from './known-differences.ts';
import { type Pair, usePair } from './pair.ts';
import { compare } from './transcript.ts';

const RULES: readonly Rule[] = [
	known('ids', /(?<!-)\b[0-9a-f]{12,16}\b/g, 'ID'),
	known('clock', /"ts":"[^"]*"/g, '"ts":"TIME"'),
	known('clock', /client-[0-9a-f-]{36}/g, 'client-RANDOM'),
	known('proxy-codes', /code = \w+ desc/g, 'code = CODE desc'),
];

type Line = readonly string[] | { readonly args: readonly string[]; readonly input: string };

const SCENARIOS: Readonly<Record<string, readonly Line[]>> = {
	'keys and transactions': [
		['put', 'a/1', 'v1'],
		['put', 'a/2', 'v2', '--prev-kv'],
		['get', 'a/', '--prefix', '--consistency=s'],
		['get', 'a/', '--prefix', '--consistency=s'],
		['get', 'a/', '--prefix', '--consistency=s'],
		['put', 'a/2', 'v3'],
		['get', 'a/', '--prefix', '--consistency=s'],
		['get', 'a/2', '--rev=99'],
		{ args: ['txn'], input: 'value("a/2") = "v3"\n\nput a/3 x\ndel a/1\n\nget a/1\n\n' },
		['get', 'a/', '--prefix', '--consistency=s'],
		['del', 'a/', '--prefix', '--prev-kv'],
		['compaction', '4'],
		['get', 'a/2', '--rev=2'],
	],
	'leases, locks and elections': [
		['lease', 'grant', '100', '-w', 'simple'],
		['lease', 'timetolive', '1234'],
		['lease', 'keep-alive', '--once', '1234'],
		['lock', 'l', 'echo', 'held'],
	],
	'users and roles': [
		['role', 'add', 'r'],
		['role', 'grant-permission', 'r', 'readwrite', 'u/', '--prefix=true'],
		['user', 'add', 'root:pw'],
		['user', 'grant-role', 'root', 'root'],
		['user', 'add', 'u:pw'],
		['user', 'grant-role', 'u', 'r'],
		['auth', 'enable'],
		['put', 'u/1', 'x'],
		['--user=u:pw', 'put', 'u/1', 'x'],
		['--user=u:pw', 'get', 'u/1'],
		['--user=u:wrong', 'get', 'u/1'],
		['--user=root:pw', 'auth', 'disable'],
	],
};

describe('clients: etcdctl through a proxy', () => {
	const pair = usePair({ title: 'default', flags: {} });
	const proxies: ProxyProcess[] = [];
	before(async () => {
		const { quorate, etcd } = pair();
		proxies.push(...(await Promise.all([startProxy({ endpoints: [quorate.clientUrl] }), startEtcdProxy({ endpoints: [etcd.clientUrl] })])));
	});
	after(() => Promise.all(proxies.map((proxy) => proxy.kill())));
	for (const [name, lines] of Object.entries(SCENARIOS)) {
		test(`clients: proxy: ${name}: etcdctl prints the same output as through etcd's proxy`, async () => {
			// The comparison needs only the addresses of a member.
			const [quorate, etcd] = proxies.map(({ clientUrl }) => ({ clientUrl, peerUrl: 'http://none' }) as Member);
			await compare({ quorate, etcd } as Pair, ({ clientUrl }) => ({
				commands: lines.map((line) => {
					const { args, input } = 'args' in line ? line : { args: line, input: '' };
					return { program: 'etcdctl', args: ['--endpoints', clientUrl, ...args], env: { ETCDCTL_API: '3' }, input };
				}),
				rules: RULES,
			}));
		});
	}
});
