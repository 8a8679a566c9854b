import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { ConnectionTraffic } from '../../../../src/server/transport/connection-traffic.ts';

const socket = () => Object.assign(new EventEmitter(), { bytesRead: 0, bytesWritten: 0, destroyed: false });

test('connection traffic: each window counts its own bytes, also those of connections that closed in it', () => {
	const traffic = new ConnectionTraffic();
	const [busy, closing] = [socket(), socket()];
	for (const each of [busy, busy, closing]) {
		traffic.track(each);
	}
	Object.assign(busy, { bytesRead: 4_000, bytesWritten: 4_000 });
	closing.bytesWritten = 4_000;
	assert.deepEqual(traffic.sample(4_000), { bytesPerSecond: 3_000, busiestBytesPerSecond: 2_000 });
	busy.bytesWritten += 400;
	closing.bytesRead += 800;
	closing.emit('close');
	assert.deepEqual(traffic.sample(8_000), { bytesPerSecond: 300, busiestBytesPerSecond: 100 });
});
