/** Checks that a reader that is killed during a read does not pin the store's pages for long. Environment variable: PUTS. */
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import path from 'node:path';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { scanData } from '../../src/daemon/preflight/data-check.ts';
import { SILENT } from '../../src/protocol/interfaces/logger.ts';
import { executePut } from '../../src/state/mvcc/execute.ts';
import { LATEST } from '../../src/state/mvcc/latest-tree.ts';
import { appliedPoint, readStoreState, writeStoreState } from '../../src/state/mvcc/store-state.ts';
import { disableFsync } from '../../src/storage/fs/fsync.ts';
import type { LmdbEngine } from '../../src/storage/lmdb/engine.ts';
import { openDaemonStore } from '../../src/storage/store/daemon-store.ts';
import type { StoreDirectory } from '../../src/storage/store/directory.ts';
import { makeTempDirectory } from '../support/cleanup.ts';
import { stopProcess } from '../support/processes/stop-process.ts';

// Durability is irrelevant to these tests.
disableFsync();

const puts = Number(process.env['PUTS'] ?? 5_000);
const KEYS = 5_000;
const PUTS_PER_COMMIT = 10;
const GROWTH_MAX = 1.1;
const PUTS_IN_FULL = 100_000;
/** The amount of pages written between two checkpoints (store/generation.ts). */
const CHECKPOINT_BYTES = 4 * 2 ** 20;

/** Writes as the store actor does: it commits, and starts a checkpoint whenever one is due. */
class Writer {
	readonly directory = makeTempDirectory('lost-readers');
	#written = 0;
	readonly #store: StoreDirectory = openDaemonStore(this.directory, true, {
		executor: { run: (work) => work() },
		// The fake clock advances 1 ms per commit, so that the amount written between checkpoints does not depend on the machine's speed.
		now: () => this.#written / PUTS_PER_COMMIT,
		logger: SILENT,
	});

	async put(count: number): Promise<void> {
		const { engine } = this.#store;
		for (const end = this.#written + count; this.#written < end;) {
			engine.write((view) => {
				const state = readStoreState(view);
				for (let i = 0; i < PUTS_PER_COMMIT; i++) {
					const key = Buffer.from(`key ${(this.#written++ * 7_919) % KEYS}`);
					executePut(
						{ view, state, latest: LATEST },
						{ kind: 'put', key, value: new Uint8Array(100), lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false },
					);
				}
				writeStoreState(view, { ...state, appliedIndex: state.appliedIndex + 1, appliedTerm: 1 });
			});
			if (this.#store.isCheckpointDue()) {
				await new Promise((done) => this.#store.startCheckpoint(engine.read(appliedPoint), done));
			}
		}
	}

	get file(): string {
		return path.join(this.#store.path, 'data.mdb');
	}

	/** Returns the number of read transactions that this process holds. */
	reads(): number {
		return this.#readers().filter((id) => id === process.pid).length;
	}

	/** Returns the PIDs of other processes that hold a read transaction. */
	readersElsewhere(): number[] {
		return this.#readers().filter((id) => id !== process.pid);
	}

	releaseStaleReaders(): number {
		return (this.#store.engine as LmdbEngine).releaseStaleReaders();
	}

	#readers(): number[] {
		return (this.#store.engine as LmdbEngine).reads().map(({ processId }) => processId);
	}

	close(): void {
		this.#store.close();
	}
}

/** Kills the background check while it holds a read transaction. */
async function killWhileItReads(writer: Writer): Promise<void> {
	for (;;) {
		const scan = scanData(writer.directory);
		let isOver = false;
		const done = scan.done.then((records) => {
			isOver = true;
			return records;
		});
		while (!isOver) {
			const [reader] = writer.readersElsewhere();
			if (reader !== undefined) {
				stopProcess(reader);
				const isReading = writer.readersElsewhere().includes(reader);
				process.kill(reader, isReading ? 'SIGKILL' : 'SIGCONT');
				if (isReading) {
					assert.equal(await done, null);
					return;
				}
			}
			await delay(1);
		}
	}
}

async function bytesAfter(isKilled: boolean): Promise<number> {
	const writer = new Writer();
	await writer.put(KEYS);
	if (isKilled) {
		await killWhileItReads(writer);
		assert.equal(writer.readersElsewhere().length, 1, 'the killed process must still hold its read transaction');
	}
	await writer.put(puts);
	assert.deepEqual(writer.readersElsewhere(), []);
	const { size } = statSync(writer.file);
	writer.close();
	return size;
}

it(`store: readers: killing a background check during its read does not increase the space needed for ${puts} puts`, async () => {
	const [without, killed] = [await bytesAfter(false), await bytesAfter(true)];
	console.log(`figure: after ${puts} puts the file has ${killed} bytes, and ${without} without the kill`);
	// Dead readers are released only at the next checkpoint. In a short run, the growth until then is significant.
	const held = puts < PUTS_IN_FULL ? CHECKPOINT_BYTES : 0;
	assert.ok(killed <= GROWTH_MAX * without + held, `${killed} bytes, and ${without} without the kill`);
});

it('store: readers: a thread that is terminated during a read releases its pages', async () => {
	const writer = new Writer();
	await writer.put(PUTS_PER_COMMIT);
	const before = writer.reads();
	const thread = new Worker(new URL('./reading-thread.ts', import.meta.url), { workerData: path.dirname(writer.file) });
	await new Promise((resolve) => thread.once('message', resolve));
	const during = writer.reads();
	await thread.terminate();
	assert.deepEqual([during > before, writer.reads()], [true, before]);
	writer.close();
});

it('store: readers: a background check that completes is not reported as a lost reader', async () => {
	const writer = new Writer();
	await writer.put(PUTS_PER_COMMIT);
	assert.notEqual(await scanData(writer.directory).done, null);
	assert.equal(writer.releaseStaleReaders(), 0);
	writer.close();
});
