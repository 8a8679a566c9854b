import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PeerQueue } from '../../../../src/net/peers/queue.ts';
import { text } from './peer-harness.ts';

function push(queue: PeerQueue, body: string, replaceable = false): number {
	return queue.push([Buffer.from(body)], replaceable);
}

function takeBodies(queue: PeerQueue, bytesMax = 1_000): string[] {
	return queue.take({ bytesMax, now: 0 }).map(text);
}

test('peer queue: frames leave in FIFO order', () => {
	const queue = new PeerQueue(100);
	for (const body of ['a', 'b', 'c']) {
		push(queue, body);
	}
	assert.deepEqual(takeBodies(queue), ['a', 'b', 'c']);
});

test('peer queue: a newer replaceable frame replaces the older one', () => {
	const queue = new PeerQueue(100);
	push(queue, 'a');
	push(queue, 'old', true);
	push(queue, 'b');
	push(queue, 'newer', true);
	assert.deepEqual(takeBodies(queue), ['a', 'newer', 'b']);
	assert.equal(queue.bytes, 0);
});

test('peer queue: a replaceable frame that was already taken is not replaced', () => {
	const queue = new PeerQueue(100);
	push(queue, 'old', true);
	assert.deepEqual(takeBodies(queue), ['old']);
	push(queue, 'new', true);
	assert.deepEqual(takeBodies(queue), ['new']);
});

test('peer queue: above the byte limit, the oldest frames are dropped', () => {
	const queue = new PeerQueue(10);
	push(queue, 'aaaa', true);
	push(queue, 'bbbb');
	assert.equal(push(queue, 'cccccc'), 1);
	assert.equal(queue.bytes, 10);
	push(queue, 'd', true);
	assert.deepEqual(takeBodies(queue), ['cccccc', 'd']);
});

test('peer queue: a frame larger than the queue is kept alone', () => {
	const queue = new PeerQueue(10);
	push(queue, 'a');
	assert.equal(push(queue, 'bbbbbbbbbbbb'), 1);
	assert.deepEqual(takeBodies(queue), ['bbbbbbbbbbbb']);
});

test('peer queue: a take is bounded, but returns at least one frame', () => {
	const queue = new PeerQueue(100);
	push(queue, 'aaaa');
	push(queue, 'bbbb');
	push(queue, 'cccc');
	assert.deepEqual(takeBodies(queue, 8), ['aaaa', 'bbbb']);
	assert.deepEqual(takeBodies(queue, 1), ['cccc']);
	assert.deepEqual(takeBodies(queue, 1), []);
});
