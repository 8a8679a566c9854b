import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreMeter } from '../../../../src/actors/store/metrics.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';

test('store: metrics: after every kind of command, each series of apply times appears once', () => {
	const { applies } = new StoreMeter(() => 0);
	for (const kind of Object.values(COMMAND_KIND)) {
		applies.observe(kind, true, 0.001);
	}
	const series = applies.metric().values.map(({ labels }) => JSON.stringify(labels));
	assert.equal(new Set(series).size, series.length);
});
