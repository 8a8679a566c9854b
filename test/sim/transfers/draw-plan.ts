/** Generates the plans of runs with large transfers. */
import type { Dice } from '../dice.ts';
import type { Focus } from '../draw-plan.ts';
import type { TransferPlan } from '../plan.ts';
import { MILLISECOND, SECOND } from '../timeline.ts';

const MEBIBYTE = 2 ** 20;
const NO_FAULTS = { crash: 0, powerCut: 0, pause: 0, stall: 0, partition: 0, oneWay: 0, clog: 0, stop: 0 };

export function drawTransfers(dice: Dice): TransferPlan {
	const hasDeadline = dice.oneIn(3);
	// A crowd fills the small pools in spite of the caps.
	const isCrowded = !hasDeadline && dice.oneIn(2);
	const valueBytes = dice.pick([20_000, 40_000, 100_000]);
	return {
		isEnabled: dice.oneIn(10),
		hasFaults: !hasDeadline && dice.oneIn(2),
		keys: dice.pick([600_000, 1_000_000]) / valueBytes,
		valueBytes,
		bulkClients: isCrowded ? 12 : dice.between(1, 3),
		bulkCalls: isCrowded ? 16 : 80,
		exceedsCaps: !hasDeadline,
		deadlineMicroseconds: hasDeadline ? 5 * SECOND : 0,
	};
}

/** Returns the overrides for a cluster that can carry large messages: ample limits, a fast network and fast disks. */
export function clusterForTransfers({ hasFaults }: TransferPlan, dice: Dice): Focus {
	return {
		members: hasFaults ? 3 : dice.pick([1, 3]),
		// Long enough for evictions, which begin after a stall of ten seconds.
		stormMicroseconds: dice.between(16, 28) * SECOND,
		tunes: false,
		electionTicks: 10,
		inflightAppendsMax: 512,
		uncommittedBytesMax: 256 * MEBIBYTE,
		journal: { firstSegmentBytes: MEBIBYTE, segmentBytes: MEBIBYTE, recordBytesMax: MEBIBYTE / 4 },
		network: { delayMicroseconds: 500, siteMicroseconds: 0, inOrder: true, lossPercent: 0, repeatPercent: 0, outlivesProcess: false },
		disk: {
			flushMicroseconds: 300,
			checkpointMicroseconds: MILLISECOND,
			slowPercent: 0,
			slowStorePercent: 0,
			failPercent: 0,
			fullPercent: 0,
			stallPercent: 0,
		},
		losses: { mean: 0 },
		changes: { mean: 0 },
		workload: { clients: 2, thinkMicroseconds: 500 * MILLISECOND },
		leadership: { prioritySeed: 0, isAutomatic: false },
		quota: { compactMicroseconds: SECOND / 2 },
		// A restart empties the pools, so restarts are rare.
		faults: hasFaults ? { crash: 15 * SECOND, powerCut: 0, stop: 0 } : NO_FAULTS,
		...(hasFaults ? {} : { catchUpEntries: 5_000 }),
	};
}
