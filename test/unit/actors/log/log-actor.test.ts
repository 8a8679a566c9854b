import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import type { Outbox } from '../../../../src/actors/actor.ts';
import { type BackgroundFsync, isFsyncInBackground, LogActor } from '../../../../src/actors/log/log-actor.ts';
import type { Index, Slot, Term } from '../../../../src/base/brand.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import type { Append, PeerFrame } from '../../../../src/protocol/messages.ts';
import { EngineLogStore } from '../../../../src/storage/wal/engine-log-store.ts';
import { LOG_TREE_NAMES } from '../../../../src/storage/wal/layout.ts';
import type { LogBatch } from '../../../../src/storage/wal/log-store.ts';
import { STOPPED_CLOCK } from '../../../support/fakes/idle-ports.ts';
import { batch, columns, newLogEngine } from '../../../support/storage/log-fixtures.ts';
import { WalMedium } from '../../../support/storage/log-media.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';

type Posted = readonly [to: string, message: { readonly kind: string } & Record<string, unknown>];

/** Records each write to the log, interleaved with the posted messages. */
class RecordingStore extends EngineLogStore {
	readonly notes: string[];

	constructor(engine: MemoryEngine, notes: string[]) {
		super(engine, crc32);
		this.notes = notes;
	}

	override append(batches: readonly LogBatch[]): true {
		super.append(batches);
		this.notes.push(`wrote ${batches.length}`);
		return true;
	}

	override compact(upTo: Index): void {
		super.compact(upTo);
		this.notes.push(`compacted ${upTo}`);
	}

	override sweep(recordsMax: number): boolean {
		const more = super.sweep(recordsMax);
		this.notes.push(`swept, ${more ? 'more' : 'done'}`);
		return more;
	}
}

function start(engine = newLogEngine()) {
	const notes: string[] = [];
	const posted: Posted[] = [];
	const post: Outbox<'log'>['post'] = (to, message) => {
		posted.push([to, message as unknown as Posted[1]]);
		notes.push(`${message.kind} to ${to}`);
	};
	const actor = new LogActor(
		{ sweepRecordsMax: 4, backgroundFsync: null },
		{ outbox: { post }, store: new RecordingStore(engine, notes), logger: SILENT, clock: STOPPED_CLOCK },
	);
	actor.start();
	const take = (): Posted[] => posted.splice(0);
	return { actor, notes, take };
}

function append(batch: number, first: number, terms: readonly number[], parts: Partial<Append> = {}): Append {
	return {
		kind: 'append',
		...columns(first, terms),
		batch,
		truncateFrom: null,
		term: (terms.at(-1) ?? 1) as Term,
		vote: 0 as Slot,
		commit: 0 as Index,
		mark: null,
		resetTo: null,
		after: [],
		isSent: false,
		...parts,
	};
}

function frame(text: string): PeerFrame {
	return [2 as Slot, 0, false, new TextEncoder().encode(text)];
}

function fetch(lo: number, hi: number, bytesMax = 1_000) {
	return { kind: 'fetch' as const, member: 3 as Slot, lo: lo as Index, hi: hi as Index, bytesMax };
}

test("log actor: start: it reports the log's contents", () => {
	const engine = newLogEngine();
	const before = start(engine);
	before.actor.receive(append(1, 1, [1, 2], { vote: 2 as Slot, commit: 1 as Index, mark: [9 as Index, 2 as Term] }));
	before.actor.endIteration();
	assert.deepEqual(start(engine).take(), [
		[
			'raft',
			{
				kind: 'log_opened',
				term: 2,
				vote: 2,
				commit: 1,
				beforeIndex: 0,
				beforeTerm: 0,
				last: 2,
				runIndexes: [1, 2],
				runTerms: [1, 2],
				mark: [9, 2],
			},
		],
	]);
});

test('log actor: append: messages are posted only after the batches are written, and in order', () => {
	const { actor, notes } = start();
	notes.length = 0;
	actor.receive(append(1, 1, [1], { after: [frame('a')] }));
	actor.receive(append(2, 2, [1], { after: [frame('b')] }));
	assert.deepEqual(notes, []);
	actor.endIteration();
	assert.deepEqual(notes, ['wrote 2', 'send to peer', 'persisted to raft', 'persisted to raft']);
});

test('log actor: append: held frames are sent in batch order', () => {
	const { actor, take } = start();
	actor.receive(append(1, 1, [1], { after: [frame('a'), frame('b')] }));
	actor.receive(append(2, 2, [1], { after: [frame('c')] }));
	actor.endIteration();
	const sent = take().find(([to]) => to === 'peer')?.[1] as unknown as { frames: readonly PeerFrame[] };
	assert.deepEqual(
		sent.frames.map(([, , , bytes]) => new TextDecoder().decode(bytes)),
		['a', 'b', 'c'],
	);
});

test('log actor: append: each batch is reported as persisted with its own last entry', () => {
	const { actor, take } = start();
	take();
	actor.receive(append(1, 1, [1, 1]));
	actor.receive(append(2, 2, [2], { truncateFrom: 2 as Index }));
	actor.receive(append(3, 0, [], { term: 3 as Term, vote: 1 as Slot }));
	actor.endIteration();
	assert.deepEqual(take(), [
		['raft', { kind: 'persisted', batch: 1, lastIndex: 2, lastTerm: 1, at: 0 }],
		['raft', { kind: 'persisted', batch: 2, lastIndex: 2, lastTerm: 2, at: 0 }],
		['raft', { kind: 'persisted', batch: 3, lastIndex: 0, lastTerm: 0, at: 0 }],
	]);
});

test('log actor: append: no message is posted after a failed write', () => {
	class FailingEngine extends MemoryEngine {
		fails = false;
		override write<T>(work: Parameters<MemoryEngine['write']>[0]): T {
			if (this.fails) {
				throw new Error('the disk failed');
			}
			return super.write(work) as T;
		}
	}
	const engine = new FailingEngine(LOG_TREE_NAMES);
	const { actor, take } = start(engine);
	take();
	engine.fails = true;
	actor.receive(append(1, 1, [1], { after: [frame('a')] }));
	assert.throws(() => actor.endIteration(), /the disk failed/);
	assert.deepEqual(take(), []);
});

test('log actor: append: a gap between batches fails an assertion', () => {
	const { actor } = start();
	actor.receive(append(1, 1, [1]));
	assert.throws(() => actor.receive(append(3, 2, [1])), /batch 3 after 1/);
});

test("log actor: append: the reset at boot is batch 0, and is persisted before the core's batch 1", () => {
	const { actor, take } = start();
	take();
	actor.receive(append(0, 0, [], { resetTo: [7 as Index, 1 as Term] }));
	actor.endIteration();
	actor.receive(append(1, 8, [1], { commit: 7 as Index }));
	actor.endIteration();
	assert.deepEqual(take(), [
		['raft', { kind: 'persisted', batch: 0, lastIndex: 0, lastTerm: 0, at: 0 }],
		['raft', { kind: 'persisted', batch: 1, lastIndex: 8, lastTerm: 1, at: 0 }],
	]);
});

test('log actor: append: a gap between entries fails an assertion', () => {
	const { actor } = start();
	actor.receive(append(1, 1, [1]));
	actor.receive(append(2, 3, [1]));
	assert.throws(() => actor.endIteration(), /entry 3 appended after entry 1/);
});

test('log actor: fetch: it sees earlier appends of the same iteration', () => {
	const { actor, take } = start();
	actor.receive(append(1, 1, [1, 1, 1]));
	actor.receive(fetch(2, 4));
	actor.endIteration();
	const fetched = take().find(([, message]) => message.kind === 'fetched');
	assert.deepEqual(fetched, ['raft', { kind: 'fetched', ...columns(2, [1, 1]), member: 3, lo: 2, hi: 4 }]);
});

test('log actor: fetch: it is limited by bytes, but never empty', () => {
	const { actor, take } = start();
	actor.receive(append(1, 1, [1, 1, 1]));
	actor.receive(fetch(1, 4, 1));
	actor.endIteration();
	const fetched = take().find(([, message]) => message.kind === 'fetched');
	assert.deepEqual(fetched, ['raft', { kind: 'fetched', ...columns(1, [1]), member: 3, lo: 1, hi: 4 }]);
});

test('log actor: fetch: compacted entries yield empty columns', () => {
	const { actor, take } = start();
	actor.receive(append(1, 1, [1, 1, 1], { commit: 2 as Index }));
	actor.receive({ kind: 'compact', upTo: 2 as Index });
	actor.endIteration();
	take();
	actor.receive(fetch(2, 4));
	actor.endIteration();
	assert.deepEqual(take(), [['raft', { kind: 'fetched', ...columns(2, []), member: 3, lo: 2, hi: 4 }]]);
});

test('log actor: compact: entries are swept one slice per tick, and only in iterations without appends', () => {
	const { actor, notes } = start();
	actor.receive(append(1, 1, new Array(30).fill(1), { commit: 30 as Index }));
	actor.receive({ kind: 'compact', upTo: 30 as Index });
	actor.endIteration();
	notes.length = 0;
	actor.endIteration();
	actor.tick();
	actor.endIteration();
	actor.receive(append(2, 31, [1], { commit: 30 as Index }));
	actor.tick();
	actor.endIteration();
	for (let tick = 0; tick < 6; tick++) {
		actor.tick();
		actor.endIteration();
	}
	const more = new Array(4).fill('swept, more');
	assert.deepEqual(notes, ['swept, more', 'wrote 1', 'persisted to raft', ...more, 'swept, done']);
});

test('log actor: drain: it is drained once its appends are fsynced', () => {
	const { actor } = start();
	actor.receive(append(1, 1, [1]));
	assert.equal(actor.isDrained(), false);
	actor.endIteration();
	assert.equal(actor.isDrained(), true);
});

/** A log actor on a WAL whose background fsyncs the test completes manually. A batch of three entries counts as large. */
function startWithWal(backgroundFsync: BackgroundFsync | null = { entriesMin: 3, bytesMin: 200 }, clock = () => 0) {
	const notes: string[] = [];
	const medium = new WalMedium({ firstSegmentBytes: 65_536, prepareAtBytes: 65_536, recordBytesMax: 65_536 });
	const store = medium.open();
	store.append([batch({ first: 1, terms: [1] })]);
	const sweep = store.sweep.bind(store);
	store.sweep = (recordsMax) => {
		notes.push('sweep');
		return sweep(recordsMax);
	};
	medium.disk.before = (change) => notes.push(change);
	const post: Outbox<'log'>['post'] = (to, message) => {
		const { kind, ...fields } = message as { kind: string; batch?: number; terms?: readonly number[] };
		notes.push([kind, fields.batch ?? fields.terms?.length ?? '', 'to', to].join(' '));
	};
	const actor = new LogActor({ sweepRecordsMax: 4, backgroundFsync }, { outbox: { post }, store, logger: SILENT, clock });
	const take = (): string[] => notes.splice(0);
	return { actor, store, disk: medium.disk, take };
}

test('log actor: background fsync: held frames and acknowledgments are sent in order, only after it completes', () => {
	const { actor, disk, take } = startWithWal();
	actor.receive(append(1, 2, [1, 1], { after: [frame('a')] }));
	actor.receive(append(2, 4, [1], { after: [frame('b')] }));
	actor.endIteration();
	assert.deepEqual(take(), ['write']);
	actor.endIteration();
	assert.deepEqual(take(), []);
	disk.completeFsync();
	actor.endIteration();
	assert.deepEqual(take(), ['flush', 'send  to peer', 'persisted 1 to raft', 'persisted 2 to raft']);
});

for (const [what, message] of [
	['many entries', append(1, 2, [1, 1, 1])],
	['many bytes', append(1, 2, [1], { payloads: [new Uint8Array(200)] })],
	["a leader's entry that followers get too", append(1, 2, [1], { isSent: true })],
] as const) {
	test(`log actor: fsync: ${what}: in the background on a shared thread, inline on its own`, () => {
		const steps = [startWithWal(), startWithWal(null)].map(({ actor, take }) => {
			actor.receive(message);
			actor.endIteration();
			return take();
		});
		assert.deepEqual(steps, [['write'], ['write', 'flush', 'persisted 1 to raft']]);
	});
}

test('log actor: background fsync: appends that arrive meanwhile are written together afterwards (group commit)', () => {
	const { actor, disk, take } = startWithWal();
	actor.receive(append(1, 2, [1, 1, 1]));
	actor.endIteration();
	for (const number of [2, 3, 4]) {
		actor.receive(append(number, number + 3, [1]));
		actor.endIteration();
	}
	assert.deepEqual(take(), ['write']);
	disk.completeFsync();
	assert.deepEqual(take(), ['flush', 'persisted 1 to raft']);
	actor.endIteration();
	assert.deepEqual(take(), ['write']);
	disk.completeFsync();
	assert.deepEqual(take(), ['flush', 'persisted 2 to raft', 'persisted 3 to raft', 'persisted 4 to raft']);
});

test('log actor: background fsync: a small batch afterwards is written, fsynced and acknowledged inline', () => {
	const { actor, disk, take } = startWithWal();
	actor.receive(append(1, 2, [1, 1, 1]));
	actor.endIteration();
	disk.completeFsync();
	take();
	actor.receive(append(2, 5, [1]));
	actor.endIteration();
	assert.deepEqual(take(), ['write', 'flush', 'persisted 2 to raft']);
});

test('log actor: background fsync: written entries can be read meanwhile', () => {
	const { actor, take } = startWithWal();
	actor.receive(append(1, 2, [1, 1, 1]));
	actor.receive(fetch(2, 5));
	actor.endIteration();
	actor.receive(fetch(1, 3));
	actor.endIteration();
	assert.deepEqual(take(), ['write', 'fetched 3 to raft', 'fetched 2 to raft']);
});

test('log actor: background fsync: a fetch that follows a waiting append sees that append', () => {
	const { actor, disk, take } = startWithWal();
	actor.receive(append(1, 2, [1, 1, 1]));
	actor.endIteration();
	actor.receive(append(2, 3, [2], { truncateFrom: 3 as Index }));
	actor.receive(fetch(2, 5));
	actor.endIteration();
	assert.deepEqual(take(), ['write']);
	disk.completeFsync();
	actor.endIteration();
	assert.deepEqual(take(), ['flush', 'persisted 1 to raft', 'write', 'flush', 'persisted 2 to raft', 'fetched 2 to raft']);
});

test('log actor: background fsync: a compaction waits for it, and runs after the queued appends without another background fsync', () => {
	const { actor, disk, store, take } = startWithWal();
	actor.receive(append(1, 2, [1, 1, 1], { commit: 2 as Index }));
	actor.endIteration();
	actor.receive({ kind: 'compact', upTo: 2 as Index });
	actor.receive(append(2, 5, [1, 1, 1], { commit: 4 as Index }));
	actor.endIteration();
	assert.equal(store.contents().before.index, 0);
	disk.completeFsync();
	actor.endIteration();
	assert.deepEqual(
		[take(), store.contents().before.index],
		[['write', 'flush', 'persisted 1 to raft', 'write', 'flush', 'persisted 2 to raft', 'write', 'flush'], 2],
	);
});

test('log actor: background fsync: nothing is swept meanwhile', () => {
	const { actor, disk, take } = startWithWal();
	actor.receive(append(1, 2, [1, 1, 1]));
	actor.endIteration();
	take();
	actor.tick();
	actor.endIteration();
	assert.deepEqual(take(), []);
	disk.completeFsync();
	actor.tick();
	actor.endIteration();
	assert.deepEqual(take(), ['flush', 'persisted 1 to raft', 'sweep']);
});

test('log actor: background fsync: the actor is drained once it completes and the queued appends are durable', () => {
	const { actor, disk } = startWithWal();
	actor.receive(append(1, 2, [1, 1, 1]));
	actor.endIteration();
	actor.receive(append(2, 5, [1]));
	actor.endIteration();
	assert.equal(actor.isDrained(), false);
	disk.completeFsync();
	assert.equal(actor.isDrained(), false);
	actor.endIteration();
	assert.deepEqual([actor.isDrained(), disk.isDirty], [true, false]);
});

test('log actor: background fsync: a failure throws immediately, and nothing more is sent or written', () => {
	const { actor, disk, take } = startWithWal();
	actor.receive(append(1, 2, [1, 1, 1], { after: [frame('a')] }));
	actor.endIteration();
	actor.receive(append(2, 5, [1]));
	take();
	disk.before = () => {
		throw new Error('the disk failed');
	};
	assert.throws(() => disk.completeFsync(), /the disk failed/);
	actor.endIteration();
	actor.endIteration();
	assert.deepEqual([take(), actor.isDrained()], [[], false]);
});

/** Writes one small batch per duration, in seconds. Returns for each whether it was fsynced in the background. */
function backgroundFsyncs(durations: readonly number[], thresholds: BackgroundFsync | null): readonly boolean[] {
	let now = 0;
	const { actor, disk } = startWithWal(thresholds, () => now);
	return durations.map((seconds, i) => {
		disk.before = (change) => {
			now += change === 'flush' ? seconds : 0;
		};
		actor.receive(append(i + 1, i + 2, [1]));
		actor.endIteration();
		const isInBackground = !actor.isDrained();
		if (isInBackground) {
			disk.completeFsync();
		}
		return isInBackground;
	});
}

test('log actor: background fsync: after an fsync of more than 1 ms, small batches use it too, until the disk is fast again', () => {
	assert.deepEqual(backgroundFsyncs([0.0009, 0.0011, 0.05, 0.0002, 0.0002], { entriesMin: 3, bytesMin: 200 }), [false, false, true, true, false]);
});

test('log actor: background fsync: an actor with its own thread does not use it on a slow disk', () => {
	assert.deepEqual(backgroundFsyncs([0.05, 0.05], null), [false, false]);
});

test('log actor: background fsync: on a slow disk, a batch without entries uses it too', () => {
	const inBackground = (seconds: number) => isFsyncInBackground([append(1, 0, [])], { entriesMin: 3, bytesMin: 200 }, seconds);
	assert.deepEqual([0.0002, 0.05].map(inBackground), [false, true]);
});
