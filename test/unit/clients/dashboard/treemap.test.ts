import assert from 'node:assert/strict';
import { test } from 'node:test';
import { layOut } from '../../../../src/clients/dashboard/space/treemap.ts';
import fc from '../../../support/fast-check.ts';

const WHOLE = { left: 10, top: 20, width: 600, height: 300 };

test("dashboard: treemap: each box's area is proportional to its weight, and every box is inside the bounds", async () => {
	await fc.assert(
		fc.property(fc.array(fc.integer({ min: 1, max: 10_000 }), { minLength: 1, maxLength: 60 }), (weights) => {
			const sorted = weights.toSorted((a, b) => b - a);
			const sum = weights.reduce((total, weight) => total + weight, 0);
			const boxes = layOut(sorted, WHOLE);
			for (const [i, { left, top, width, height }] of boxes.entries()) {
				assert.ok(Math.abs((width * height) / (WHOLE.width * WHOLE.height) - (sorted[i] ?? 0) / sum) < 1e-6);
				assert.ok(left > 9.99 && top > 19.99 && left + width < 610.01 && top + height < 320.01);
			}
			assert.equal(boxes.length, weights.length);
		}),
	);
});

test('dashboard: treemap: boxes of equal weight are nearly square', () => {
	for (const { width, height } of layOut(new Array<number>(50).fill(1), WHOLE)) {
		assert.ok(Math.max(width / height, height / width) < 1.7, `${width} by ${height}`);
	}
});
