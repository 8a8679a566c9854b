/**
 * Sends SIGKILL to a process that has only the log and store actors (kill-storage.ts), at random times and between any two durable steps. After each
 * restart, the store must hold everything that was acknowledged, and must equal a replay of the entries.
 * Environment variables: KILLS (default 2), POINTS=all for all kill points instead of a selection, and SEED.
 */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { SeededRandom } from '../../src/base/random.ts';
import { makeTempDirectory, removeTempDirectory, trackChild } from '../support/cleanup.ts';
import { fullTest } from '../support/full-form.ts';
import { bundle } from '../support/processes/bundle.ts';
import { type Child, startScript } from '../support/processes/child-process.ts';
import { testSeed } from '../support/seed.ts';
import { DiskFaults, type Fault } from '../support/storage/disk-faults.ts';
import { Replay } from './storage-replay.ts';

const script = await bundle('test/crash/kill-storage.ts');
const kills = Number(process.env['KILLS'] ?? 2);
const seed = testSeed();
const isFull = process.env['POINTS'] === 'all';
/** After this many entries, the test starts over with a new directory and a new replay. */
const ENTRIES_MAX = 20_000;
const REACHED_WITHIN_MS = 60_000;
const CONTROL_RUNS_MAX = 10;

/** One data directory, which successive processes write. */
class Storage {
	readonly #entriesSeed: number;
	readonly #directory = path.join(makeTempDirectory('kill-storage'), 'm1');
	readonly #replay: Replay;
	#acknowledged = 0;
	#runs = 0;

	constructor(entriesSeed: number) {
		this.#entriesSeed = entriesSeed;
		this.#replay = new Replay(entriesSeed);
	}

	get directory(): string {
		return this.#directory;
	}

	get acknowledged(): number {
		return this.#acknowledged;
	}

	start(environment: Readonly<Record<string, string>> = {}): Child {
		this.#runs++;
		const args = [this.#directory, String(seed * 10_000 + this.#runs), String(this.#entriesSeed)];
		// The compile cache is next to the script, so that later processes reuse it.
		const child = startScript(script, args, { ...environment, NODE_COMPILE_CACHE: path.dirname(script) });
		trackChild(child.process);
		return child;
	}

	/** Checks the state that an ended process had recovered. Records what it acknowledged, which the next process must recover. */
	async verify(child: Child, what: string): Promise<void> {
		const { output, signal, code } = await child.ended;
		assert.equal(signal, 'SIGKILL', `${what}: exited with code ${code}: ${output.slice(-2_000)}`);
		const [, index, state] = /^ready (\d+) (\S+)$/m.exec(output) ?? [];
		if (index === undefined) {
			return;
		}
		assert.ok(Number(index) >= this.#acknowledged, `${what}: recovered up to index ${index}, but ${this.#acknowledged} was acknowledged`);
		assert.equal(state, this.#replay.advance(Number(index)), `${what}: at entry ${index}`);
		// The kill may have truncated the last line.
		const lines = output.slice(0, output.lastIndexOf('\n')).split('\n');
		this.#acknowledged = Math.max(Number(index), ...lines.filter((line) => /^\d+$/.test(line)).map(Number));
	}

	remove(): void {
		removeTempDirectory(path.dirname(this.#directory));
	}
}

it(`storage: kills: after each of ${kills} kills at random times, the store holds all acknowledged entries and equals a replay`, async () => {
	const random = new SeededRandom(seed);
	let storage = new Storage(seed);
	let acknowledged = 0;
	for (let run = 0; run < kills; run++) {
		const child = storage.start();
		await child.waitForOutput(/^ready .*$/m);
		await delay(random.below(400));
		child.process.kill('SIGKILL');
		await storage.verify(child, `run ${run}`);
		if (storage.acknowledged > ENTRIES_MAX) {
			acknowledged += storage.acknowledged;
			storage.remove();
			storage = new Storage(seed + run + 1);
		}
	}
	acknowledged += storage.acknowledged;
	storage.remove();
	console.log(
		`figure: seed ${seed}: ${kills} kills at random times, ${acknowledged} entries acknowledged, none lost, every state equal to its replay`,
	);
	assert.ok(acknowledged > 20 * kills, `${acknowledged} entries acknowledged`);
});

interface KillPoint {
	readonly what: string;
	readonly calls: Fault['calls'];
	readonly part: string;
	/** Start on an empty directory, with the fault active from the first system call. */
	readonly atCreation?: boolean;
	/** Only a snapshot install reaches this point. */
	readonly needsInstall?: boolean;
	/** Kill at the first matching call, because the point is reached too rarely to skip any. */
	readonly first?: boolean;
	/** Whether a short run kills before or after the call. If absent, a short run skips this point. */
	readonly short?: 'kill_before' | 'kill_after';
}

const POINTS: readonly KillPoint[] = [
	{ what: 'zero-filling the first segment', calls: ['write'], part: '/journal/segment-1', atCreation: true },
	{ what: 'renaming the first segment', calls: ['rename'], part: '/journal/segment-1', atCreation: true, first: true, short: 'kill_after' },
	{ what: "the log's first commit", calls: ['flush'], part: '/log/data.mdb', atCreation: true },
	{ what: "the store's first checkpoint: fsync of the pages", calls: ['flush'], part: '/store/1/data.mdb', atCreation: true, first: true },
	{ what: "the store's first checkpoint: rename", calls: ['rename'], part: '/store/1/checkpoint', atCreation: true, first: true },
	{ what: 'the first CURRENT', calls: ['rename'], part: '/store/CURRENT', atCreation: true, first: true },
	{ what: 'writing a WAL record', calls: ['write'], part: '/journal/segment', short: 'kill_before' },
	{ what: 'fsync of a WAL record', calls: ['flush'], part: '/journal/segment', short: 'kill_after' },
	{ what: 'preparing a segment', calls: ['write', 'flush'], part: '.tmp' },
	{ what: 'renaming a segment', calls: ['rename'], part: '/journal/segment', first: true },
	{ what: 'fsync of the WAL directory', calls: ['flush'], part: '/journal', first: true },
	{ what: 'writing a page of a segment migration', calls: ['write'], part: '/log/data.mdb' },
	{ what: 'fsync of a segment migration', calls: ['flush'], part: '/log/data.mdb', short: 'kill_before' },
	{ what: 'writing a page of a store commit', calls: ['write'], part: '/data.mdb' },
	{ what: 'a checkpoint: fsync of the pages', calls: ['flush'], part: '/store/' },
	{ what: 'a checkpoint: writing the side file', calls: ['write'], part: '/checkpoint.' },
	{ what: 'a checkpoint: fsync of the side file', calls: ['flush'], part: '/checkpoint.' },
	{ what: 'a checkpoint: rename', calls: ['rename'], part: '/checkpoint', short: 'kill_after' },
	{ what: 'an install: writing a page of the new generation', calls: ['write'], part: '/store/2/data.mdb', needsInstall: true },
	{
		what: 'an install: fsync of the new generation',
		calls: ['flush'],
		part: '/store/2/data.mdb',
		needsInstall: true,
		first: true,
		short: 'kill_after',
	},
	{ what: 'an install: renaming its checkpoint', calls: ['rename'], part: '/store/2/checkpoint', needsInstall: true, first: true },
	{ what: 'an install: writing CURRENT', calls: ['write', 'flush'], part: '/store/CURRENT', needsInstall: true, first: true },
	{ what: 'an install: renaming CURRENT', calls: ['rename'], part: '/store/CURRENT', needsInstall: true, first: true },
];

async function killAt(
	point: KillPoint,
	kind: 'kill_before' | 'kill_after',
	{ storage, random }: { storage: Storage; random: SeededRandom },
): Promise<void> {
	const what = `${kind} ${point.what}`;
	const faults = new DiskFaults(storage.directory);
	const fault: Fault = { kind, calls: point.calls, part: point.part, skip: point.first === true ? 0 : random.below(6) };
	if (point.atCreation === true) {
		faults.begin(fault);
	}
	const child = storage.start({ ...faults.environment, TURNS_A_JUMP: point.needsInstall === true ? '12' : '1000000' });
	if (point.atCreation !== true) {
		await child.waitForOutput(/^ready .*$/m);
		faults.begin(fault);
	}
	const timer = setTimeout(() => child.process.kill('SIGTERM'), REACHED_WITHIN_MS);
	await storage.verify(child, what);
	clearTimeout(timer);
	faults.close();
}

/** Restarts on the files that the last kill left. A full run restarts twice, because the recovered state must also survive the next kill. */
async function verifyRestarts(storage: Storage): Promise<void> {
	for (let run = 0; run < (isFull ? 2 : 1); run++) {
		const next = storage.start();
		await next.waitForOutput(/^ready .*\n\d+$/m);
		next.process.kill('SIGKILL');
		await storage.verify(next, `restart ${run + 1} after the last kill point`);
	}
	storage.remove();
}

it('storage: kills: after a kill before or after each durable step, the store holds all acknowledged entries and equals a replay', async (t) => {
	const random = new SeededRandom(seed);
	const kinds = ['kill_before', 'kill_after'] as const;
	let reached = 0;
	// In a short run, the process that verifies one kill point is itself killed at the next point, unless that point needs a new directory.
	let storage: Storage | null = null;
	for (const point of POINTS) {
		for (const kind of kinds) {
			if (isFull || point.short === kind) {
				if (storage !== null && (isFull || point.atCreation === true)) {
					await verifyRestarts(storage);
					storage = null;
				}
				storage ??= new Storage(random.below(2 ** 20));
				await killAt(point, kind, { storage, random });
				reached++;
				t.diagnostic(`${kind} ${point.what}`);
			}
		}
	}
	await verifyRestarts(storage ?? assert.fail('no point was reached'));
	console.log(`figure: seed ${seed}: killed at ${reached} named points of ${2 * POINTS.length}, every recovered state equal to its replay`);
});

// wal-images.test.ts has a similar control for short runs.
fullTest('storage: kills: control: acknowledging before the fsync is detected', async () => {
	let failure = '';
	// The kill may hit the preparation of a segment instead, when nothing has been acknowledged early. So try several times.
	for (let run = 0; run < CONTROL_RUNS_MAX && failure === ''; run++) {
		const storage = new Storage(seed + run);
		const faults = new DiskFaults(storage.directory);
		const child = storage.start({ ...faults.environment, TURNS_A_JUMP: '1000000', CONTROL: 'early_ack' });
		await child.waitForOutput(/^ready .*\n\d+$/m);
		faults.begin({ kind: 'kill_before', calls: ['write'], part: '/journal/segment' });
		await storage.verify(child, 'the control');
		faults.close();
		const next = storage.start();
		await next.waitForOutput(/^ready .*$/m);
		next.process.kill('SIGKILL');
		await storage.verify(next, 'the restart').catch((error: Error) => {
			failure = error.message;
		});
		storage.remove();
	}
	assert.match(failure, /was acknowledged/);
});
