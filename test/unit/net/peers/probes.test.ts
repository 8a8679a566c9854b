/** The two kinds of responses to probes share one byte stream. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROBE, ProbeResponseReader, probeResponse, STORAGE_PROBE_RESPONSE } from '../../../../src/net/peers/probes.ts';

test('peer probes: each response is counted once, however the stream is split', () => {
	const stream = Buffer.concat([probeResponse(0), STORAGE_PROBE_RESPONSE, probeResponse(80), probeResponse(60_000), STORAGE_PROBE_RESPONSE]);
	for (let size = 1; size <= stream.length; size++) {
		const reader = new ProbeResponseReader();
		const total = { probes: 0, storageProbes: 0 };
		for (let at = 0; at < stream.length; at += size) {
			const { probes, storageProbes } = reader.push(stream.subarray(at, at + size));
			total.probes += probes;
			total.storageProbes += storageProbes;
		}
		assert.deepEqual(total, { probes: 3, storageProbes: 2 }, `chunks of ${size} bytes`);
	}
});

test('peer probes: a response carries the wait for a CPU only if it is long, and a very long one is capped', () => {
	const reader = new ProbeResponseReader();
	const received = [82, 60_000, 39].map((waitMs) => {
		reader.push(probeResponse(waitMs));
		return reader.cpuWaitMs;
	});
	assert.deepEqual(received, [80, 2_540, 0]);
});

test('peer probes: a member that is not starved responds with an empty frame', () => {
	assert.deepEqual([...probeResponse(1)], [...PROBE]);
});
