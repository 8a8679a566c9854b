import assert from 'node:assert/strict';
import { test } from 'node:test';
import { placeLabels } from '../../../../src/clients/dashboard/parts/mark-labels.ts';

function leftEdges(...positions: number[]) {
	const labels = positions.map((x) => ({ x, width: 120, isMajor: false }));
	return placeLabels(labels, { left: 0, width: 500, gap: 4 });
}

test('dashboard: chart: a label that the right edge would clip is placed left of its marker', () => {
	assert.deepEqual(leftEdges(400), [276]);
});

test('dashboard: chart: a label that would overlap the previous one is left out', () => {
	assert.deepEqual(leftEdges(10, 110, 200), [14, null, 204]);
});

test('dashboard: chart: an election keeps its label after a restart just before it', () => {
	const labels = [false, true].map((isMajor, i) => ({ x: 10 + 20 * i, width: 120, isMajor }));
	assert.deepEqual(placeLabels(labels, { left: 0, width: 200, gap: 4 }), [null, 34]);
});
