/** How one member interprets the entries of a discovery token. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Entry, judge, parseSize } from '../../../../src/daemon/discovery/registry.ts';

function listing(...entries: readonly Entry[]): { entries: readonly Entry[]; since: number } {
	return { entries, since: 0 };
}

const A: Entry = { id: 'a', value: 'm1=http://10.0.0.1:2380' };
const B: Entry = { id: 'b', value: 'm2=http://10.0.0.2:2380,m2=http://10.0.1.2:2380' };
const C: Entry = { id: 'c', value: 'm3=http://10.0.0.3:2380' };

test('discovery: registry: an unregistered member registers if the cluster is not full', () => {
	assert.deepEqual(judge(listing(A), { size: 2, ownId: 'b' }), { kind: 'not_full' });
});

test('discovery: registry: a registered member waits for the missing ones', () => {
	assert.deepEqual(judge(listing(A), { size: 3, ownId: 'a' }), { kind: 'waiting', missing: 2 });
});

test('discovery: registry: the first entries form the cluster, each with all its URLs', () => {
	const judged = judge(listing(B, A, C), { size: 2, ownId: 'a' });
	assert.deepEqual(judged, {
		kind: 'complete',
		members: [
			{ name: 'm1', urls: ['http://10.0.0.1:2380'] },
			{ name: 'm2', urls: ['http://10.0.0.2:2380', 'http://10.0.1.2:2380'] },
		],
	});
});

test('discovery: registry: a member that registered too late finds the cluster full, although it has an entry', () => {
	assert.deepEqual(judge(listing(A, B, C), { size: 2, ownId: 'c' }), { kind: 'full' });
});

test('discovery: registry: two members with the same name are reported, not merged', () => {
	const judged = judge(listing(A, { id: 'z', value: 'm1=http://10.0.0.9:2380' }), { size: 2, ownId: 'a' });
	assert.equal(judged.kind, 'broken');
	assert.match(judged.kind === 'broken' ? judged.problem : '', /the members a and z have the same name \(m1\)/);
});

test('discovery: registry: a malformed entry, or a URL that two members share, is reported', () => {
	for (const value of ['', 'http://10.0.0.9:2380', 'm9=ftp://x', 'm8=http://10.0.0.8:2380,m9=http://10.0.0.9:2380', 'm9=http://10.0.0.1:2380']) {
		assert.equal(judge(listing(A, { id: 'z', value }), { size: 2, ownId: 'a' }).kind, 'broken', value);
	}
});

test('discovery: registry: a size is a positive integer up to 1000', () => {
	assert.deepEqual(['1', '3', ' 5\n', '1000'].map(parseSize), [1, 3, 5, 1000]);
	assert.deepEqual(['', '0', '-3', 'three', '1e3', '1001', '99999'].map(parseSize), [null, null, null, null, null, null, null]);
});
