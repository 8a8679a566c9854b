import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, Slot, Term } from '../../../src/base/brand.ts';
import { SeededRandom } from '../../../src/base/random.ts';
import { decodeEnvelope, encodeEnvelope } from '../../../src/protocol/peer-codec.ts';
import { decodeReport, encodeReport, isPlacementReport } from '../../../src/protocol/placement-codec.ts';
import { TRANSFER_REASONS } from '../../../src/raft/placement/report.ts';
import { heartbeat } from '../../paper/lone-member.ts';
import { testSeed } from '../../support/seed.ts';
import { bySlot, report } from '../raft/placement/reports.ts';

const TRANSFER = { term: 7 as Term, to: 3 as Slot, reason: 'latency' } as const;
const FULL = report({
	boot: 2 ** 48 - 1,
	priority: 100,
	isHealthy: false,
	isAutomatic: true,
	applied: (2 ** 40) as Index,
	fsyncMilliseconds: 0.25,
	writesPerSecond: 1_234.5,
	holdMilliseconds: 30 * 86_400_000,
	transfer: TRANSFER,
	rtts: bySlot({ 2: 0.125, 3: 70 }),
});
const REASON_OFFSET = 37;

test('placement codec: a report survives a round trip', () => {
	for (const each of [report(), FULL]) {
		deepEqual(decodeReport(encodeReport(each)), each);
	}
});

test('placement codec: each transfer reason keeps its number, which other releases depend on', () => {
	const reasons = ['manual', 'priority', 'latency', 'slow_disk', 'stalled_disk', 'full_disk', 'shutdown', 'removal'] as const;
	deepEqual(
		reasons.map((reason) => encodeReport(report({ transfer: { ...TRANSFER, reason } }))[REASON_OFFSET]),
		[0, 1, 2, 3, 4, 5, 6, 7],
	);
});

test('placement codec: a measurement that is too large is capped', () => {
	equal(decodeReport(encodeReport(report({ fsyncMilliseconds: Number.POSITIVE_INFINITY })))?.fsyncMilliseconds, 4_294_967.295);
});

test('placement codec: a report holds at most 255 RTTs', () => {
	const rtts = new Map(Array.from({ length: 300 }, (_, i) => [(i + 1) as Slot, 1]));
	equal(decodeReport(encodeReport(report({ rtts })))?.rtts.size, 255);
});

test('placement codec: every truncation is rejected', () => {
	const bytes = encodeReport(FULL);
	for (let length = 0; length < bytes.length; length++) {
		equal(decodeReport(bytes.subarray(0, length)), null, `${length} bytes`);
	}
});

test("placement codec: a later release's additional fields and transfer reasons are ignored", () => {
	const bytes = Uint8Array.of(...encodeReport(FULL), 1, 2, 3);
	bytes[REASON_OFFSET] = TRANSFER_REASONS.length;
	deepEqual(decodeReport(bytes), { ...FULL, transfer: null });
});

test('placement codec: reports and Raft messages are not mistaken for each other', () => {
	const envelope = encodeEnvelope({ from: 1 as Slot, to: 2 as Slot, term: 1 as Term, message: heartbeat() });
	deepEqual([isPlacementReport(envelope), decodeReport(envelope)], [false, null]);
	deepEqual([isPlacementReport(encodeReport(FULL)), decodeEnvelope(encodeReport(FULL))], [true, null]);
});

test('placement codec: random bytes never throw, and what they decode to survives a round trip', () => {
	const random = new SeededRandom(testSeed());
	let decoded = 0;
	for (let round = 0; round < 1_000; round++) {
		const bytes = Uint8Array.from({ length: random.below(1_000) }, (_, i) => (i === 0 ? 0x80 : random.below(256)));
		const result = decodeReport(bytes);
		if (result !== null) {
			decoded++;
			deepEqual(decodeReport(encodeReport(result)), result);
		}
	}
	ok(decoded > 100, `${decoded} reports`);
});
