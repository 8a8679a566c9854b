import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import { testSeed } from '../../support/seed.ts';
import type { WorldOptions } from './cluster/options.ts';
import { World } from './cluster/world.ts';

const FIRST_SEED = Number(process.env['RAFT_SEED'] ?? testSeed());
const SEEDS = Number(process.env['RAFT_SEEDS'] ?? 16);
const STEPS = 2_500;

function play(seed: number, options: WorldOptions): World {
	const world = new World(seed, options);
	world.storm(STEPS * (options.spares === undefined ? options.size : 12));
	world.heal();
	return world;
}

function run(options: WorldOptions): { committed: number; installs: number; reads: number; changes: number } {
	const totals = { committed: 0, installs: 0, reads: 0, changes: 0 };
	for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
		try {
			const world = play(seed, options);
			totals.committed += world.oracle.committed;
			totals.installs += world.installs;
			totals.changes += world.oracle.changes;
			totals.reads += world.oracle.readsGranted;
		} catch (error) {
			throw new Error(`seed ${seed}, ${JSON.stringify(options)}: ${error instanceof Error ? error.message : error}`, { cause: error });
		}
	}
	return totals;
}

for (const size of [1, 3, 5]) {
	test(`raft: random cluster: ${size} members stay safe under random faults and converge afterwards`, () => {
		const { committed, installs, reads } = run({ size });
		// A run without progress would prove nothing.
		ok(committed > SEEDS * 50 && reads > SEEDS * 5, `${committed} entries, ${reads} reads`);
		ok(size === 1 || installs > SEEDS / 4, `${installs} snapshots installed`);
	});
}

test('raft: random cluster: safety does not depend on pre-vote or CheckQuorum', () => {
	const { committed } = run({ size: 3, config: { preVote: false, checkQuorum: false } });
	ok(committed > SEEDS * 20, `${committed} entries`);
});

test('raft: random cluster: safety does not depend on immediate commit notices', () => {
	const { committed, reads } = run({ size: 3, config: { defersCommitNotice: true } });
	ok(committed > SEEDS * 50 && reads > SEEDS * 5, `${committed} entries, ${reads} reads`);
});

for (const [size, spares] of [
	[1, 12],
	[3, 16],
] as const) {
	test(`raft: random cluster: ${size} members stay safe while voters and learners are added and removed`, () => {
		const { committed, changes } = run({ size, spares });
		ok(committed > SEEDS * 50 && changes > SEEDS * 5, `${committed} entries, ${changes} changes`);
	});
}

test('raft: random cluster: membership changes are safe without pre-vote and CheckQuorum', () => {
	const { changes } = run({ size: 3, spares: 16, config: { preVote: false, checkQuorum: false } });
	ok(changes > SEEDS * 5, `${changes} changes`);
});

/** Seeds found by the random search, with the bug that each exposed. */
const REGRESSIONS: readonly (readonly [string, number, WorldOptions])[] = [
	[
		'the leader is demoted, and the only remaining voter has not learned of it',
		12,
		{ size: 3, spares: 16, config: { preVote: false, checkQuorum: false } },
	],
	['the same with pre-vote and CheckQuorum, starting from one member', 543, { size: 1, spares: 12 }],
	['the same when the two removed members have the longer logs', 252, { size: 3, spares: 16 }],
	['TimeoutNow reaches a follower just before its stalled disk recovers', 907690239, { size: 3, spares: 16 }],
];
for (const [what, seed, options] of REGRESSIONS) {
	test(`raft: random cluster: seed ${seed}: ${what}`, () => {
		ok(play(seed, options).oracle.committed > 0);
	});
}
