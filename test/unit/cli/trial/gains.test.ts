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

test('trial: gains: the RTT is the median of the most distant peer', () => {
	const name = 'etcd_network_peer_round_trip_time_seconds';
	const peer = (id, counts) => [
		...['0.016', '0.032', '+Inf'].map((le, i) => `${name}_bucket{To="${id}",le="${le}"} ${counts[i]}`),
		`${name}_count{To="${id}"} 10`,
	];
	assert.equal(readSourceMetrics([...peer('a', [10, 10, 10]), ...peer('b', [1, 9, 10])].join('\n'), 0).conditions.peerRttMilliseconds, 24);
});
