import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overallGain, prospectsOf } from '../../../../src/cli/trial/gains.ts';
import { readSourceMetrics } from '../../../../src/cli/trial/source-metrics.ts';

const HEALTHY = {
	uptimeSeconds: 30 * 86_400,
	fsyncMeanMilliseconds: 0.7,
	fsyncP99Milliseconds: 4,
	commitP99Milliseconds: 8,
	leaderChanges: 3,
	peerRttMilliseconds: 0.5,
	members: 3,
	writesPerSecond: 400,
	fileBytes: 300e6,
	usedBytes: 200e6,
	quotaBytes: 2 ** 31,
	copyUsedBytes: 190e6,
};

const CASES = [
	['a fast disk and close members', {}, []],
	['a slow disk under load', { fsyncMeanMilliseconds: 8 }, ['fsync likely']],
	['a slow disk with few writes', { fsyncMeanMilliseconds: 8, commitP99Milliseconds: 200, writesPerSecond: 10 }, []],
	['stalls under load', { fsyncP99Milliseconds: 60, commitP99Milliseconds: 200 }, ['fsync possible', 'commit possible']],
	['daily elections', { leaderChanges: 30 }, ['elections possible']],
	['distant members', { peerRttMilliseconds: 20 }, ['peerRtt likely']],
	['a single member', { members: 1, peerRttMilliseconds: null }, []],
	['a fragmented file', { fileBytes: 1.5e9 }, ['wastedSpace likely']],
	['a fragmented file without a quota', { fileBytes: 1.5e9, quotaBytes: -1 }, []],
	['compressible values', { copyUsedBytes: 70e6 }, ['dataSize likely']],
];

for (const [name, change, expected] of CASES) {
	test(`trial: gains: with ${name}, the gains are: ${expected.join(', ') || 'none'}`, () => {
		const gains = prospectsOf({ ...HEALTHY, ...change }).flatMap(({ topic, gain }) => (gain === 'none' ? [] : [`${topic} ${gain}`]));
		assert.deepEqual(gains, expected);
	});
}

test('trial: gains: without metrics, the gain is unknown instead of none', () => {
	assert.equal(overallGain(prospectsOf({ ...HEALTHY, ...readSourceMetrics('', 0).conditions })), 'unknown');
});

/** Each peer has the cumulative counts of the buckets up to 16, 32 and 64 ms. */
function rttOf(...peers: readonly (readonly number[])[]): number | null {
	const name = 'etcd_network_peer_round_trip_time_seconds';
	const lines = peers.flatMap((counts, id) => [
		...counts.map((count, i) => `${name}_bucket{To="${id}",le="${0.016 * 2 ** i}"} ${count}`),
		`${name}_count{To="${id}"} ${counts.at(-1)}`,
	]);
	return readSourceMetrics(lines.join('\n'), 0).conditions.peerRttMilliseconds;
}

test('trial: gains: the RTT is that of the most distant peer, without the probes that include a handshake', () => {
	assert.equal(rttOf([200, 200, 200], [0, 90, 200]), 16);
});

test('trial: gains: the first probes after a start give no RTT', () => assert.equal(rttOf([0, 0, 4]), null));
