/** The two kinds of responses to probes share one byte stream. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROBE_RESPONSE, ProbeResponseReader, STORAGE_PROBE_RESPONSE } from '../../../../src/net/peers/probes.ts';

test('peer probes: each response is counted once, however the stream is split', () => {
	const stream = Buffer.concat([PROBE_RESPONSE, STORAGE_PROBE_RESPONSE, PROBE_RESPONSE, PROBE_RESPONSE, STORAGE_PROBE_RESPONSE]);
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
