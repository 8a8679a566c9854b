/**
 * Recovers the WAL from simulated kills and power failures (crash images). Environment variables: LIVES (the number of runs, default 100) and SEED.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isFullForm } from '../support/full-form.ts';
import { testSeed } from '../support/seed.ts';
import { importWithBug } from './planted.ts';
import type * as Images from './wal-images.ts';
import { findViolation, simulateCrashes } from './wal-images.ts';

const runs = Number(process.env['LIVES'] ?? 100);
const seed = testSeed();
/** Shared by several tests. */
const outcome = simulateCrashes(seed, runs);

it(`WAL: crash images: ${runs} consecutive runs, each interrupted between two disk writes, keep everything that was reported durable`, (t) => {
	const { violations, ...counts } = outcome;
	t.diagnostic(JSON.stringify(counts));
	assert.deepEqual(violations, []);
});

it('WAL: crash images: the runs cover segment migrations and interrupted batches', () => {
	const { migrations, records, batchesLost } = outcome;
	assert.ok(
		migrations > runs && records > runs && batchesLost > runs / 20,
		`${migrations} engine writes, ${records} records, ${batchesLost} interrupted batches`,
	);
});

it('WAL: crash images: the runs cover crashes during a background fsync, with the batch both kept and lost', () => {
	const { fsyncs, kept, lost } = outcome.background;
	assert.ok(fsyncs > runs && kept > runs / 50 && lost > runs / 50, `${fsyncs} background fsyncs, ${kept} batches kept, ${lost} lost`);
});

it('WAL: crash images: control: acknowledging before a background fsync completes is detected', () => {
	assert.notEqual(findViolation(1, 200, true), null);
});

it('WAL: crash images: a bit flipped after a clean shutdown is either rejected or harmless', () => {
	const { flips } = outcome;
	assert.ok(flips.refused > 5 && flips.harmless > 5, JSON.stringify(flips));
});

const CONTROLS = ['no_record_fsync', 'early_reuse', 'no_tail_resync', 'no_block_read'] as const;

for (const control of isFullForm ? CONTROLS : CONTROLS.slice(0, 1)) {
	it(`WAL: crash images: control ${control}: breaking that rule is detected`, async () => {
		const planted = await importWithBug<typeof Images>('test/crash/wal-images.ts', control);
		assert.notEqual(planted.findViolation(1, 400), null);
	});
}
