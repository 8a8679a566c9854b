/** Tests the layout and the figures of the Threads view's diagram. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bridgesOf, type Layout, layOut, type Point, type Rect, type Role } from '../../../../src/clients/dashboard/threads/layout.ts';
import { actorsOf, segmentsOf, showPerSecond } from '../../../../src/clients/dashboard/threads/loads.ts';
import { ROLES } from '../../../../src/config/settings/roles.ts';
import { TARGETS } from '../../../../src/protocol/routes.ts';

const WIDTHS = [300, 340, 370, 600, 919, 920, 1_068, 1_216] as const;
const LAYOUTS = WIDTHS.flatMap((width) =>
	[1, 2, 4, 5, 8, 9, 33, 64].map((workers) => {
		const layout = layOut({ width, hasPeers: true, actorsOf: (role) => (role === 'api' ? workers : role === 'watch' ? Math.ceil(workers / 4) : 1) });
		return { layout, width, title: `${workers} workers at ${width} pixels` };
	}),
);

function overlap(a: Rect, b: Rect): boolean {
	return a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;
}

function contains(outer: Rect, inner: Rect): boolean {
	return (
		inner.x >= outer.x && inner.y >= outer.y && inner.x + inner.width <= outer.x + outer.width && inner.y + inner.height <= outer.y + outer.height
	);
}

function partsOf({ boxes, arrows, outside }: Layout): readonly Rect[] {
	return [...boxes, ...[...arrows, ...outside].map(({ label }) => label)];
}

function assertApart(rects: readonly Rect[], title: string): void {
	for (const [i, rect] of rects.entries()) {
		assert.deepEqual(
			rects.slice(i + 1).filter((other) => overlap(rect, other)),
			[],
			`${title}: ${JSON.stringify(rect)}`,
		);
	}
}

/** Counts how often a ray from the point crosses the polygon's edges. */
function isInside({ x, y }: Point, polygon: readonly Point[]): boolean {
	const crossed = polygon.filter((a, i) => {
		const b = polygon.at(i - 1) ?? a;
		return a.y > y !== b.y > y && x < a.x + ((y - a.y) / (b.y - a.y)) * (b.x - a.x);
	});
	return crossed.length % 2 === 1;
}

test('dashboard: threads: every box and label is inside the available width', () => {
	for (const { layout, width, title } of LAYOUTS) {
		assert.ok(layout.width <= width, title);
		assert.ok(
			partsOf(layout).every((part) => contains({ x: 0, y: 0, width: layout.width, height: layout.height }, part)),
			title,
		);
	}
});

test('dashboard: threads: no boxes or labels overlap', () => {
	for (const { layout, title } of LAYOUTS) {
		assertApart(partsOf(layout), title);
	}
});

test('dashboard: threads: no arrow passes through a box or a label', () => {
	for (const { layout, title } of LAYOUTS) {
		for (const { start, end, from, to } of layout.arrows) {
			const points = Array.from({ length: 41 }, (_, i) => ({ x: start.x + ((end.x - start.x) * i) / 40, y: start.y + ((end.y - start.y) * i) / 40 }));
			const isCrossed = (part: Rect): boolean => points.some((point) => contains(part, { ...point, width: 0, height: 0 }));
			assert.deepEqual(partsOf(layout).filter(isCrossed), [], `${title}: ${from} to ${to}`);
		}
	}
});

test("dashboard: threads: the workers' bars are inside their box, and apart", () => {
	for (const { layout, title } of LAYOUTS) {
		for (const box of layout.boxes) {
			assert.ok(
				box.bars.every((bar) => bar.width > 0 && contains(box, bar)),
				title,
			);
			assertApart(box.bars, title);
		}
	}
});

test('dashboard: threads: the diagram has every role, and only routes that exist', () => {
	const { boxes, arrows } = layOut({ width: 1_000, hasPeers: true, actorsOf: () => 1 });
	assert.deepEqual(boxes.map(({ role }) => role).sort(), [...ROLES].sort());
	assert.deepEqual(
		arrows.filter(({ from, to }) => !(TARGETS[from] as readonly Role[]).includes(to)),
		[],
	);
});

test("dashboard: threads: a thread's area never covers the box of another thread", () => {
	for (const width of [370, 1_216]) {
		const layout = layOut({ width, hasPeers: true, actorsOf: () => 1 });
		for (let set = 1; set < 2 ** ROLES.length; set++) {
			const roles = ROLES.filter((_, i) => (set >> i) % 2 === 1);
			const isCovered = (box: Rect): boolean => bridgesOf(layout, roles).some((polygon) => isInside({ x: box.x + 9, y: box.y + 9 }, polygon));
			assert.deepEqual(
				layout.boxes.filter((box) => !roles.includes(box.role) && isCovered(box)),
				[],
				roles.join('+'),
			);
		}
	}
});

test('dashboard: threads: the area of a thread includes the arrows between its actors', () => {
	for (const width of [370, 1_216]) {
		const layout = layOut({ width, hasPeers: true, actorsOf: () => 1 });
		for (const { from, to, start, end } of layout.arrows) {
			const middle = { x: (start.x + end.x) / 2, y: (start.y + end.y) / 2 };
			assert.ok(
				bridgesOf(layout, [from, to]).some((polygon) => isInside(middle, polygon)),
				`${from}+${to} at ${width} pixels`,
			);
		}
	}
});

const THREAD = { name: 'log', actors: [{ name: 'log/0', busy: 0.75 }], busy: 0.75, working: 0.25, waitingForCpu: 0.125 };

test('dashboard: threads: busy time that is neither on a CPU nor waiting for one is blocked', () => {
	assert.deepEqual(
		segmentsOf(THREAD).map(({ share }) => share),
		[0.25, 0.125, 0.375],
	);
});

test("dashboard: threads: a bar is never longer than the thread's busy time", () => {
	assert.deepEqual(
		segmentsOf({ ...THREAD, waitingForCpu: 0.7 }).map(({ share }) => share),
		[0.25, 0.5, 0],
	);
});

test("dashboard: threads: without the kernel's figures, the busy time is not divided", () => {
	assert.deepEqual(segmentsOf({ ...THREAD, working: null }), [{ kind: 'busy', share: 0.75 }]);
});

test('dashboard: threads: workers are sorted by number', () => {
	const threads = ['api/10', 'api/2', 'watch/0'].map((name) => ({ ...THREAD, name, actors: [{ name, busy: 0.75 }] }));
	assert.deepEqual(
		actorsOf(threads, 'api').map(({ name }) => name),
		['api/2', 'api/10'],
	);
});

test('dashboard: threads: a rate has at most six characters', () => {
	assert.deepEqual([0, 999.4, 999.6, 9_960, 999_400, 1_260_000].map(showPerSecond), ['0/s', '999/s', '1.0k/s', '10k/s', '999k/s', '1.3M/s']);
});
