/**
 * Fills quorate and Debian's etcd up to the storage quota. Both must then accept the same requests, and reject the others with the same errors. They
 * free space differently (known-differences.md, `nospace-clears`), so the recovery is not compared: both only have to accept puts again.
 */
// Tier: extended
// Needs: etcd, etcdctl
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { removeTempDirectory } from '../support/cleanup.ts';
import { RpcError } from '../support/clients/grpc-client.ts';
import { eventually } from '../support/eventually.ts';
import { type Member, startEtcd, startMember } from '../support/members/member.ts';
import { known, type Rule } from './known-differences.ts';
import { type Command, compare, record } from './transcript.ts';

const QUOTA_BYTES = 8 * 2 ** 20;
const VALUE_BYTES = 256 * 2 ** 10;
const PUTS_MAX = 100;
const NO_SPACE_ERROR = 'etcdserver: mvcc: database space exceeded';

const RULES: readonly Rule[] = [
	known('ids', /memberID:\d+/g, 'memberID:ID'),
	known('clock', /took = \d+(\.\d+)?(µs|ms|s)/g, 'took = TIME'),
	known('clock', /"ts":"[^"]*"/g, '"ts":"TIME"'),
	known('clock', /client-[0-9a-f-]{36}/g, 'client-RANDOM'),
];

function etcdctl(member: Member, args: readonly string[], input = ''): Command {
	return { program: 'etcdctl', args: ['--endpoints', member.clientUrl, ...args], env: { ETCDCTL_API: '3' }, input };
}

/** Sends puts until one is rejected for lack of space. */
async function fill(member: Member): Promise<void> {
	for (let i = 0; i < PUTS_MAX; i++) {
		try {
			await member.client.put(`fill/${i}`, randomBytes(VALUE_BYTES).toString('base64').slice(0, VALUE_BYTES));
		} catch (error) {
			assert.ok(error instanceof RpcError && error.message.includes(NO_SPACE_ERROR), String(error));
			return;
		}
	}
	assert.fail(`${PUTS_MAX} puts of ${VALUE_BYTES} bytes did not exceed a quota of ${QUOTA_BYTES} bytes`);
}

async function acceptsPuts(member: Member): Promise<boolean> {
	try {
		await member.client.put('again', 'x');
		return true;
	} catch {
		return false;
	}
}

describe('clients: quota', () => {
	const started: Member[] = [];
	before(async () => {
		const flags = { 'quota-backend-bytes': String(QUOTA_BYTES) };
		started.push(await startMember({ flags }), await startEtcd({ flags }));
		for (const member of started) {
			await member.client.put('old', 'v');
			await fill(member);
		}
	});
	after(async () => {
		for (const member of started) {
			member.client.close();
			await member.kill();
			removeTempDirectory(member.dataDir);
		}
	});

	const pair = () => {
		const [quorate, etcd] = started;
		assert.ok(quorate !== undefined && etcd !== undefined);
		return { quorate, etcd };
	};

	test('clients: quota: a full store rejects puts, accepts other requests, and lists the alarm', () =>
		compare(pair(), (member) => ({
			commands: [
				etcdctl(member, ['alarm', 'list']),
				etcdctl(member, ['put', 'k', 'v']),
				etcdctl(member, ['lease', 'grant', '60']),
				etcdctl(member, ['txn', '-i'], '\nput k v\n\n\n'),
				etcdctl(member, ['txn', '-i'], '\nget old\n\nput k v\n\n'),
				etcdctl(member, ['txn', '-i'], '\nget old\nput k v\n\n\n'),
				etcdctl(member, ['txn', '-i'], '\nget old\ndel old\n\n\n'),
				etcdctl(member, ['endpoint', 'health']),
				etcdctl(member, ['get', 'old']),
				etcdctl(member, ['put', 'old', '--ignore-value']),
				etcdctl(member, ['del', 'fill/1']),
				etcdctl(member, ['compaction', '2']),
				etcdctl(member, ['alarm', 'list']),
				etcdctl(member, ['alarm', 'disarm']),
				etcdctl(member, ['alarm', 'disarm']),
				etcdctl(member, ['alarm', 'list']),
				// This value does not fit even after the alarm is disarmed, so it raises the alarm again.
				etcdctl(member, ['put', 'large'], 'x'.repeat(2 * VALUE_BYTES)),
				etcdctl(member, ['alarm', 'list']),
				etcdctl(member, ['defrag']),
			],
			rules: RULES,
		})));

	test('clients: quota: deletes and a compaction free the space; etcd also needs defrag and alarm disarm', async () => {
		for (const member of started) {
			await member.client.delete('fill/', { rangeEnd: 'fill0' });
			const { revision } = await member.client.status();
			await member.client.compact(revision);
		}
		const { etcd, quorate } = pair();
		await record(etcd, [etcdctl(etcd, ['defrag']), etcdctl(etcd, ['alarm', 'disarm'])], RULES);
		await eventually(() => acceptsPuts(etcd), { what: 'etcd to accept puts again' });
		await eventually(() => acceptsPuts(quorate), { what: 'quorate to accept puts again without intervention' });
	});
});
