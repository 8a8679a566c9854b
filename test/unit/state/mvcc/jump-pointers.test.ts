import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEPTH_MAX, jumpsNowhere, nextJumpsFar } from '../../../../src/state/mvcc/jump-pointers.ts';
import { findVisible } from '../../../../src/state/mvcc/visible.ts';
import { Subject } from './subject.ts';

test('mvcc: jump pointers: match the diagram in the source', () => {
	const jumps = [0, 0];
	for (let depth = 1; depth < 8; depth++) {
		jumps.push(nextJumpsFar(depth) ? (jumps[jumps[depth] as number] as number) : depth);
	}
	assert.deepEqual(jumps.slice(1), [0, 1, 0, 3, 4, 3, 0, 7]);
});

test('mvcc: jump pointers: null jumps can be recognized by depth alone', () => {
	const jumps = [0, 0];
	for (let depth = 2; depth < 5_000; depth++) {
		jumps.push(nextJumpsFar(depth - 1) ? (jumps[jumps[depth - 1] as number] as number) : depth - 1);
		assert.equal(jumpsNowhere(depth), jumps[depth] === 0, `depth ${depth}`);
	}
});

test('mvcc: jump pointers: the last record of the longest chain jumps over the whole chain', () => {
	assert.deepEqual([nextJumpsFar(DEPTH_MAX - 1), nextJumpsFar(DEPTH_MAX)], [true, false]);
});

test('mvcc: jump pointers: a key created and deleted 2,000 times is found at each revision in few steps, across compactions', () => {
	const subject = new Subject();
	const [key, nothing] = [Uint8Array.of(1), new Uint8Array(0)];
	for (let life = 1; life <= 2_000; life++) {
		subject.raw({ kind: 'put', key, value: nothing, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false });
		subject.raw({ kind: 'delete_range', key, rangeEnd: nothing, prevKv: false });
		if (life % 300 === 0) {
			subject.compact(life / 3);
			subject.sweep(1_000);
		}
	}
	const { revision, compactRevision } = subject.state();
	subject.engine.read((view) => {
		const record = subject.latest.get(view, key);
		for (let at = compactRevision; at <= revision; at++) {
			let steps = 0;
			const get = (tree, recordKey) => {
				steps += 1;
				return view.get(tree, recordKey);
			};
			assert.equal(findVisible({ get }, record, at)?.main, at % 2 === 0 ? at : undefined);
			// Twice the bound for a chain of 2,000 records.
			assert.ok(steps <= 4 * Math.log2(2_000), `${steps} steps to ${at}`);
		}
	});
});

test('mvcc: jump pointers: the first version of a key that was overwritten once is found without a lookup', () => {
	const subject = new Subject();
	const key = Uint8Array.of(1);
	const put = () => subject.raw({ kind: 'put', key, value: key, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false }).revision;
	const first = put();
	put();
	const record = subject.engine.read((view) => subject.latest.get(view, key));
	assert.deepEqual(findVisible({ get: () => assert.fail('history was read') }, record, first), { main: first, sub: 0 });
});

/** Writes ten versions of a key before each of 300 compactions, and searches for the pinned first version. */
function searchPinned({ hasFarJumps }: { readonly hasFarJumps: boolean }) {
	const subject = new Subject();
	const key = Uint8Array.of(1);
	const put = () => subject.raw({ kind: 'put', key, value: key, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false }).revision;
	const pinned = put();
	for (let round = 0; round < 300; round++) {
		const revision = Array.from({ length: 10 }, put).at(-1);
		subject.compact(revision);
		subject.sweep(1_000, pinned);
		if (!hasFarJumps) {
			// Stored records may lack the pointers, as if the sweep had finished.
			subject.write((_view, state) => Object.assign(state, { sweptRevision: revision }));
		}
	}
	return subject.engine.read((view) => {
		let steps = 0;
		const get = (tree, recordKey) => {
			steps += 1;
			return view.get(tree, recordKey);
		};
		assert.equal(findVisible({ get }, subject.latest.get(view, key), pinned)?.main, pinned);
		return steps;
	});
}

test('mvcc: jump pointers: a pinned revision is found in few steps after hundreds of compactions', () => {
	assert.ok(searchPinned({ hasFarJumps: true }) <= 4 * Math.log2(3_000));
});

test('mvcc: jump pointers: a pinned revision is found in records without jump pointers, however many steps that takes', () => {
	assert.ok(searchPinned({ hasFarJumps: false }) > 1_000);
});
