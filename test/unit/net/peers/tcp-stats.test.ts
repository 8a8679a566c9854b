import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TcpMeter } from '../../../../src/net/peers/tcp-stats.ts';
import type { TcpInfo } from '../../../../src/net/tcp-options.ts';

const NEW: TcpInfo = { sent: 0, retransmitted: 0, spurious: 0, rttMs: 2, hasLowRto: true };
const newMeter = () => new TcpMeter<TcpInfo>((info) => ({ ...info }));

/** Sends 1,000 segments in each step of five seconds, of which the given numbers are retransmissions. */
function isLossy(steps: readonly number[], areSpurious = false): boolean | undefined {
	const [meter, connection] = [newMeter(), { ...NEW }];
	for (const [i, count] of steps.entries()) {
		connection.sent += 1_000;
		connection.retransmitted += count;
		connection.spurious += areSpurious ? count : 0;
		meter.maybeSample(5_000 * i, [connection, null]);
	}
	return meter.figures(connection).tcp?.isLossy;
}

test('peer: TCP statistics: persistent loss makes a link lossy, until two steps have none', () => {
	assert.equal(isLossy([50, 50, 50, 50]), true);
	assert.equal(isLossy([50, 50, 50, 50, 0]), true);
	assert.equal(isLossy([50, 50, 50, 50, 0, 0]), false);
});

test('peer: TCP statistics: rare loss, a short outage and spurious retransmissions do not make a link lossy', () => {
	assert.deepEqual([isLossy([5, 5, 5, 5]), isLossy([0, 500, 500, 0]), isLossy([50, 50, 50, 50], true)], [false, false, false]);
});

test('peer: TCP statistics: the totals continue after a counter wraps and after a reconnect', () => {
	const [meter, connection] = [newMeter(), { ...NEW, sent: 2 ** 32 - 1 }];
	meter.maybeSample(0, [connection]);
	connection.sent = 4;
	meter.maybeSample(5_000, [connection]);
	meter.maybeSample(10_000, [{ ...NEW, sent: 3 }]);
	assert.equal(meter.figures(null).tcp?.sent, 2 ** 32 + 7);
});

test('peer: TCP statistics: a system without statistics is not reported as free of loss', () => {
	const meter = new TcpMeter(() => null);
	meter.maybeSample(0, [{}]);
	assert.deepEqual(meter.figures({}), {});
});
