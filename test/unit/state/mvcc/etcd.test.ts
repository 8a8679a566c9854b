/**
 * Differential test against Debian's etcd: both get the same random requests, and all responses, errors and hashes must be equal. If etcd is not
 * installed, the test fails instead of being skipped.
 */
// Needs: etcd
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Operation } from '../../../../src/state/mvcc/operations.ts';
import fc from '../../../support/fast-check.ts';
import { isFullForm } from '../../../support/full-form.ts';
import { type Member, startEtcd } from '../../../support/members/member.ts';
import { testSeed } from '../../../support/seed.ts';
import { deleteRange, put, range, TEST_KEY_LIMIT, txn } from './arbitraries.ts';
import { normalize, RPC, responseOf, textOfCode, toJson, toWire } from './kv-wire.ts';
import { Subject } from './subject.ts';

const SEED = testSeed(20_260);
const OPERATIONS = isFullForm ? 500 : 180;
/** Number of operations between compactions. */
const COMPACT_EVERY = 60;
/** Compacts this many revisions below the newest. */
const COMPACT_LAG = 15;
const HASHES_EVERY = 50;

let etcd: Member;

before(async () => {
	etcd = await startEtcd();
});

after(async () => {
	etcd.client.close();
	await etcd.kill();
});

async function postToEtcd(path: string, body: string): Promise<Record<string, unknown>> {
	const response = await fetch(`${etcd.clientUrl}/v3/${path}`, { method: 'POST', body });
	return (await response.json()) as Record<string, unknown>;
}

/** etcd's order of equal sort keys is unspecified, so only sorting by key or mod revision has a single correct result. */
function withDeterministicSort(operation: Operation): Operation {
	switch (operation.kind) {
		case 'range':
			return { ...operation, sortTarget: [0, 3][operation.sortTarget % 2] as number };
		case 'txn':
			return { ...operation, success: operation.success.map(withDeterministicSort), failure: operation.failure.map(withDeterministicSort) };
		default:
			return operation;
	}
}

/** False if the sort order is ambiguous, because two keys written by one transaction have the same mod revision. */
function isDeterministic(operation: Operation, subject: Subject): boolean {
	if (operation.kind !== 'range' || operation.sortTarget === 0) {
		return true;
	}
	const all = subject.run({ ...operation, sortTarget: 0, sortOrder: 0, limit: 0, countOnly: false });
	return all.kind !== 'range' || new Set(all.kvs.map(({ mod }) => mod)).size === all.kvs.length;
}

function withoutSortInTxn(operation: Operation): Operation {
	const sortByKey = (each: Operation): Operation => {
		switch (each.kind) {
			case 'range':
				return { ...each, sortTarget: 0 };
			case 'txn':
				return { ...each, success: each.success.map(sortByKey), failure: each.failure.map(sortByKey) };
			default:
				return each;
		}
	};
	return operation.kind === 'txn' ? sortByKey(operation) : operation;
}

async function compactBoth(subject: Subject, revision: number): Promise<void> {
	const response = await postToEtcd('kv/compaction', JSON.stringify({ revision, physical: true }));
	const code = subject.compact(revision);
	assert.equal(response['error'] ?? '', textOfCode(code));
	while (subject.sweep(7)) {}
}

async function compareHashes(subject: Subject): Promise<void> {
	const { revision, compactRevision } = subject.state();
	// etcd 3.4 refuses to hash at the compaction revision itself, unlike later versions and quorate.
	for (let at = Math.max(compactRevision + 1, 1); at <= revision; at += 3) {
		const { hash, compactRevision: compacted } = await etcd.client.hashKv(at);
		const own = subject.hash(at, 11);
		assert.equal(own.kind, 'hash_kv');
		assert.deepEqual(
			{ hash: own.hash, compactRevision: own.compactRevision },
			{ hash, compactRevision: compacted },
			`at revision ${at} of ${revision}`,
		);
	}
}

test('mvcc: etcd: random requests get the same responses, errors and hashes as from etcd', async () => {
	const subject = new Subject(TEST_KEY_LIMIT);
	const arbitrary = fc.oneof({ weight: 5, arbitrary: put }, deleteRange, { weight: 3, arbitrary: range }, { weight: 4, arbitrary: txn });
	const seen = new Set<string>();
	for (const [i, sampled] of (await fc.sample(arbitrary, { seed: SEED, numRuns: OPERATIONS })).entries()) {
		const operation = withoutSortInTxn(withDeterministicSort(sampled));
		if (i % COMPACT_EVERY === COMPACT_EVERY - 1) {
			await compactBoth(subject, subject.state().revision - COMPACT_LAG);
		}
		if (i % HASHES_EVERY === HASHES_EVERY - 1) {
			await compareHashes(subject);
		}
		if (operation.kind !== 'unset' && isDeterministic(operation, subject)) {
			const json = toJson(toWire(operation));
			const theirs = await postToEtcd(`kv/${RPC[operation.kind]}`, json);
			const expected = typeof theirs['error'] === 'string' ? theirs['error'] : normalize(operation.kind, theirs);
			assert.deepEqual(responseOf(subject, operation), expected, `request ${i}: ${operation.kind} ${json}`);
			seen.add(typeof expected === 'string' ? expected : operation.kind);
		}
	}
	// The sample is useful only if it covers the error cases too.
	assert.ok(seen.has('etcdserver: duplicate key given in txn request'), `saw ${[...seen].join(', ')}`);
	assert.ok(seen.has('etcdserver: mvcc: required revision has been compacted'), `saw ${[...seen].join(', ')}`);
	assert.ok(seen.has('etcdserver: key not found'), `saw ${[...seen].join(', ')}`);
});
