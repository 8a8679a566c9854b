/**
 * Compares leases on quorate and Debian's etcd: the responses of the Lease service call by call, the output of etcdctl, and the behavior of etcd3.
 */
// Needs: etcd, etcdctl
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Etcd3 } from 'etcd3';
import { RpcError } from '../support/clients/grpc-client.ts';
import { LeaseClient } from '../support/clients/lease-client.ts';
import { eventually } from '../support/eventually.ts';
import type { Member } from '../support/members/member.ts';
import { configurations } from './configurations.ts';
import { known, type Rule } from './known-differences.ts';
import { type Pair, usePair } from './pair.ts';
import { type Command, compare } from './transcript.ts';

const LARGEST = 2n ** 63n - 1n;
const SMALLEST = -(2n ** 63n);

/** Formats the result of a call as text. The remaining TTL is masked, because it depends on timing. */
async function outcome(attempt: Promise<unknown>): Promise<string> {
	try {
		const text = JSON.stringify((await attempt) ?? 'done', (_name, value: unknown) => (typeof value === 'bigint' ? String(value) : value));
		return text.replace(/"ttl":[3-6]\d\d,"granted":600/g, '"ttl":"about 600","granted":600');
	} catch (error) {
		return error instanceof RpcError ? `status ${error.grpcStatus}: ${error.message}` : String(error);
	}
}

interface ProgramContext {
	readonly member: Member;
	readonly client: LeaseClient;
	/** Adds the result of the call to the transcript. */
	record(attempt: Promise<unknown>): Promise<void>;
}

type Program = (context: ProgramContext) => Promise<void>;

async function revisionOf({ member }: ProgramContext): Promise<number> {
	return (await member.client.range('none')).revision;
}

const PROGRAMS: Readonly<Record<string, Program>> = {
	grants: async ({ client, record }) => {
		for (const [id, ttl] of [
			[11n, 600],
			[11n, 600],
			[11n, 9_000_000_001],
			[12n, 9_000_000_000],
			[13n, 9_000_000_001],
			[LARGEST, 600],
			[SMALLEST, 600],
			[-1n, 600],
		] as const) {
			await record(client.grant(id, ttl));
		}
		for (const id of [LARGEST, SMALLEST, -1n]) {
			await record(client.timeToLive(id, true));
			await record(client.renew(id));
			await record(client.revoke(id));
		}
		await record(client.revoke(11n));
		await record(client.revoke(12n));
		await record(client.leases());
	},
	'the minimum TTL': async ({ client, record }) => {
		for (const [i, ttl] of [1, 0, -5].entries()) {
			await record(client.grant(BigInt(20 + i), ttl));
			await record(client.renew(BigInt(20 + i)));
			await record(client.revoke(BigInt(20 + i)));
		}
	},
	'leases that do not exist': async ({ client, record }) => {
		await record(client.revoke(99n));
		await record(client.renew(99n));
		await record(client.renew(0n));
		await record(client.timeToLive(99n, true));
		await record(client.timeToLive(0n));
		await record(client.revoke(0n));
		await record(client.put('none', 99n));
	},
	'keys of a lease': async (context) => {
		const { member, client, record } = context;
		await record(client.grant(31n, 600));
		await record(client.grant(32n, 600));
		for (const key of ['l/c', 'l/a', 'l/b']) {
			await record(client.put(key, 31n));
		}
		await record(client.timeToLive(31n, true));
		await record(client.put('l/a', 32n));
		await record(member.client.put('l/b', 'without'));
		await record(client.timeToLive(31n, true));
		await record(client.timeToLive(32n, true));
		await record(member.client.delete('l/c'));
		await record(client.timeToLive(31n, true));
		await record(client.put('l/d', 31n));
		await record(client.put('l/e', 31n));
		await record(client.revoke(31n));
		await record(revisionOf(context));
		await record(client.revoke(32n));
		await record(member.client.range('l/', { rangeEnd: 'l0' }));
		await record(client.grant(33n, 600));
		await record(client.revoke(33n));
		await record(revisionOf(context));
		await record(member.client.hashKv().then(({ hash }) => hash));
	},
	expiry: async (context) => {
		const { member, client, record } = context;
		await record(client.grant(41n, 2));
		await record(client.put('m/a', 41n));
		await record(client.put('m/b', 41n));
		await eventually(async () => (await member.client.get('m/a')) === null, { what: 'the lease to expire' });
		await record(member.client.range('m/', { rangeEnd: 'm0' }));
		await record(client.timeToLive(41n, true));
		await record(client.renew(41n));
		await record(client.revoke(41n));
		await record(client.grant(41n, 600));
		await record(client.timeToLive(41n, true));
		await record(client.revoke(41n));
		await record(revisionOf(context));
	},
};

async function transcriptOn(member: Member, program: Program): Promise<readonly string[]> {
	const lines: string[] = [];
	const client = new LeaseClient(member.clientUrl);
	try {
		await program({ member, client, record: async (attempt) => void lines.push(await outcome(attempt)) });
	} finally {
		client.close();
	}
	return lines;
}

const RULES: readonly Rule[] = [
	// The first rule must come first, because a decimal ID of 16 digits would also match the pattern for lease IDs.
	known('ids', /"(cluster_id|member_id)":\d+/g, '"$1":"ID"'),
	known('ids', /\b[0-9a-f]{16}\b/g, 'ID'),
	known('raft-place', /"raft_term":\d+/g, '"raft_term":"N"'),
	known('clock', /remaining\(\d+s\)/g, 'remaining(TIME)'),
	known('clock', /"ttl":[3-6]\d\d,"granted-ttl":600/g, '"ttl":"TIME","granted-ttl":600'),
	known('clock', /"ts":"[^"]*"/g, '"ts":"TIME"'),
	known('clock', /client-[0-9a-f-]{36}/g, 'client-RANDOM'),
];

const LINES: readonly (readonly string[])[] = [
	['lease', 'grant', '600'],
	['lease', 'grant', '1'],
	['lease', 'grant', '9000000001'],
	['put', 'n/b', '2', '--lease', '4d2'],
	['put', 'n/a', '1', '--lease', '4d2'],
	['put', 'n/c', '3', '--lease', '4d3'],
	['get', 'n/a', '-w', 'json'],
	['put', 'n/a', 'again', '--ignore-lease'],
	['get', 'n/a', '-w', 'json'],
	['lease', 'timetolive', '4d2'],
	// Leave only one key, because etcd lists the keys of a lease in random order.
	['del', 'n/b'],
	['lease', 'timetolive', '4d2', '--keys', '-w', 'json'],
	['lease', 'timetolive', '4d3', '--keys'],
	['lease', 'keep-alive', '4d2', '--once'],
	['lease', 'keep-alive', '4d3', '--once'],
	['lease', 'revoke', '4d2'],
	['lease', 'revoke', '4d2'],
	['lease', 'timetolive', '4d2'],
	['get', 'n/', '--prefix', '-w', 'json'],
];

function compareEtcdctl(pair: Pair): Promise<void> {
	return compare(pair, async (member) => {
		const client = new LeaseClient(member.clientUrl);
		await client.grant(0x4d2n, 600);
		client.close();
		const toCommand = (args: readonly string[]): Command => ({
			program: 'etcdctl',
			args: ['--endpoints', member.clientUrl, ...args],
			env: { ETCDCTL_API: '3' },
		});
		return { commands: LINES.map(toCommand), rules: RULES };
	});
}

/** etcd3 renews its leases automatically. */
async function useEtcd3(member: Member): Promise<readonly unknown[]> {
	const client = new Etcd3({ hosts: member.clientUrl });
	try {
		const lease = client.lease(60);
		const id = await lease.grant();
		await lease.put('o/kept').value('v');
		const renewed = await lease.keepaliveOnce();
		const found = await client.get('o/kept').exec();
		await lease.revoke();
		const after = await client.get('o/kept').string();
		const again = await client
			.put('o/kept')
			.value('v')
			.lease(id)
			.exec()
			.catch((error: Error) => error.message);
		return [renewed.TTL, found.kvs[0]?.lease === id, after, again];
	} finally {
		client.close();
	}
}

for (const configuration of configurations()) {
	describe(`clients: leases (${configuration.title})`, () => {
		const pair = usePair(configuration);
		for (const [title, program] of Object.entries(PROGRAMS)) {
			test(`clients: leases (${configuration.title}): ${title}`, async () => {
				const { quorate, etcd } = pair();
				const [actual, expected] = await Promise.all([transcriptOn(quorate, program), transcriptOn(etcd, program)]);
				assert.deepEqual(actual, expected, 'the responses of quorate (actual) and etcd (expected) differ');
			});
		}
		test(`clients: leases (${configuration.title}): etcdctl`, () => compareEtcdctl(pair()));
		test(`clients: leases (${configuration.title}): etcd3`, async () => {
			const { quorate, etcd } = pair();
			assert.deepEqual(await useEtcd3(quorate), await useEtcd3(etcd));
		});
	});
}
