import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BATCHING_LIMITS } from '../../../../src/actors/watch/batching.ts';
import type { WatchOptions } from '../../../../src/actors/watch/watch-actor.ts';
import { SeededRandom } from '../../../../src/base/random.ts';
import type { Operation } from '../../../../src/state/mvcc/operations.ts';
import fc from '../../../support/fast-check.ts';
import { testSeed } from '../../../support/seed.ts';
import { Model } from '../../state/mvcc/model.ts';
import { type DecodedResponse, formatEvent, put, remove, txn, WatchHarness } from './watch-harness.ts';

const KEYS = ['a', 'ab', 'b', 'c', 'ca', 'd'];
const ENDS = ['', '', 'b', 'c', 'd', '\0'];
const STREAMS = 6;
const STEPS = 400;
const RUNS = Number(process.env['RUNS'] ?? 3);
/** Values large enough that streams fill up and slices are cut. */
const VALUE_BYTES = [0, 0, 10, 10, 100, 1_000, 1_000, 150_000];

interface Expected {
	readonly stream: number;
	readonly id: number;
	readonly lo: string;
	readonly end: string;
	readonly noPut: boolean;
	readonly noDelete: boolean;
	readonly prevKv: boolean;
	readonly start: number;
	readonly responses: DecodedResponse[];
	/** A progress notification has promised that no event up to this revision will follow. */
	promised: number;
	/** Why it was canceled: by the client, by the failure of its stream, or by a compaction at this revision. */
	ended: 'client' | 'failure' | number | null;
}

function recordProgress(watcher: Expected, revision: number): void {
	const reached = Math.max(watcher.promised, watcher.responses.at(-1)?.events.at(-1)?.mod ?? 0);
	assert.ok(revision >= reached, `progress went back from ${reached} to ${revision}: ${describe(watcher)}`);
	watcher.promised = revision;
}

/** A store, a watch actor and a few clients, driven by one seed. Every watcher's events are checked against a model. */
class World {
	readonly harness: WatchHarness;
	readonly model = new Model();
	readonly #random: SeededRandom;
	readonly #watchers = new Map<string, Expected>();
	readonly #cancelRequests = new Set<string>();
	readonly #all: Expected[] = [];
	readonly #unacked: number[] = Array.from({ length: STREAMS }, () => 0);
	readonly #isStreaming: boolean;
	readonly #isBatching: boolean;
	/** The events that a watcher may miss without being canceled. */
	readonly #overwritten = new Set<string>();
	#value = 0;

	constructor(seed: number, options: Partial<WatchOptions> = {}) {
		this.harness = new WatchHarness({ fragmentBytes: 200_000, progressTicks: 3, sliceRecords: 9, ...options });
		this.#isStreaming = options.revisionLimits !== undefined;
		this.#isBatching = options.batchingLimits !== undefined;
		this.#random = new SeededRandom(seed);
	}

	run(): void {
		for (let step = 0; step < STEPS; step++) {
			this.#step();
			if (this.#isBatching && this.#withProbability(30)) {
				this.harness.endBatchIntervals(1);
			}
			if (this.#isStreaming) {
				this.#readPages();
			}
		}
		this.#finish();
	}

	/** A streamed response takes many iterations. Without further ones, nearly every watcher would be compacted. */
	#readPages(): void {
		const { stalled } = this.harness;
		if (this.#withProbability(20)) {
			stalled.clear();
			stalled.add(this.#random.below(5 * STREAMS));
		}
		for (let left = this.#random.below(40); left > 0; left--) {
			this.harness.iterate();
		}
		this.#listen();
	}

	#pick<T>(from: readonly T[]): T {
		return from[this.#random.below(from.length)] as T;
	}

	#withProbability(percent: number): boolean {
		return this.#random.below(100) < percent;
	}

	#step(): void {
		const dice = this.#random.below(100);
		if (dice < 45) {
			this.#write();
		} else if (dice < 55) {
			this.#create();
		} else if (dice < 58) {
			this.#cancel();
		} else if (dice < 75) {
			this.#acknowledge(this.#random.below(STREAMS));
		} else if (dice < 79) {
			this.#compact();
		} else if (dice < 83) {
			this.harness.subject.sweep(1 + this.#random.below(40));
		} else if (dice < 86) {
			this.#compactAtOnce();
		} else if (dice < 87) {
			this.harness.replaceStore(() => {});
		} else if (dice < 89) {
			this.harness.requestProgress(this.#random.below(STREAMS));
		} else if (dice < 91) {
			this.harness.tick();
			this.#listen();
		} else {
			this.harness.iterate();
			this.#listen();
		}
	}

	#operation(depth: number): Operation {
		const dice = this.#random.below(10);
		if (dice < 6 || depth === 0) {
			return put(this.#pick(KEYS), `${this.#value++}`.padEnd(this.#pick(VALUE_BYTES), '.'));
		}
		return dice < 9
			? remove(this.#pick(KEYS), this.#pick(ENDS))
			: txn(txn(this.#operation(0)), txn(remove(this.#pick(KEYS))), txn(this.#operation(0)));
	}

	/** Makes some writes, which are announced to the watch actor either now or with later ones. */
	#write(): void {
		for (let i = this.#random.below(5); i >= 0; i--) {
			const operation = this.#operation(1);
			assert.deepEqual(this.harness.subject.run(operation), this.model.run(operation));
		}
		if (this.#withProbability(80)) {
			this.harness.changed();
		}
	}

	#pickCompaction(distanceMax: number): number {
		const revision = Math.max(1, this.model.revision - this.#random.below(distanceMax));
		if (revision > this.model.compactRevision) {
			// As in etcd, a compaction keeps only the last change of each key within its own revision.
			const events = this.model.events.filter(({ main }) => main === revision);
			for (const event of events.filter((each) => each !== events.findLast(({ key }) => key === each.key))) {
				this.#overwritten.add(formatModelEvent(event));
			}
		}
		return revision;
	}

	#compact(): void {
		const revision = this.#pickCompaction(40);
		assert.equal(this.harness.subject.compact(revision), this.model.compact(revision));
		if (this.#withProbability(80)) {
			this.harness.changed();
		}
	}

	/** Compacts near the latest revision, and sweeps before the watch actor is notified. Lagging watchers must be canceled, not miss events. */
	#compactAtOnce(): void {
		const revision = this.#pickCompaction(4);
		assert.equal(this.harness.subject.compact(revision), this.model.compact(revision));
		this.harness.sweepAll();
	}

	#create(): void {
		const stream = this.#random.below(STREAMS);
		const lo = this.#pick(KEYS);
		const end = this.#pick(ENDS);
		const startRevision = this.#withProbability(50) ? 0 : Math.max(1, this.model.revision + 10 - this.#random.below(60));
		const options = {
			noPut: this.#withProbability(10),
			noDelete: this.#withProbability(10),
			prevKv: this.#withProbability(50),
			fragment: this.#withProbability(50),
		};
		this.harness.create(stream, lo, { rangeEnd: end, startRevision, progressNotify: this.#withProbability(30), ...options });
		this.#pending.push({ stream, lo, end, startRevision, ...options });
	}
	readonly #pending: (Pick<Expected, 'stream' | 'lo' | 'end' | 'noPut' | 'noDelete' | 'prevKv'> & { readonly startRevision: number })[] = [];

	#cancel(): void {
		const { stream, id } = this.#pick([...this.#watchers.values(), { stream: 0, id: 999 }]);
		this.#cancelRequests.add(`${stream}/${id}`);
		this.harness.cancel(stream, BigInt(id));
	}

	#acknowledge(stream: number): void {
		this.harness.iterate();
		this.#listen();
		const bytes = this.#withProbability(50) ? (this.#unacked[stream] as number) : this.#random.below((this.#unacked[stream] as number) + 1);
		this.#unacked[stream] = (this.#unacked[stream] as number) - bytes;
		this.harness.ack(stream, bytes);
	}

	#listen(): void {
		for (let stream = 0; stream < STREAMS; stream++) {
			for (const response of this.harness.received(stream)) {
				this.#unacked[stream] = (this.#unacked[stream] as number) + response.bytes;
				this.#receive(stream, response);
			}
		}
	}

	#receive(stream: number, response: DecodedResponse): void {
		if (response.created) {
			this.#created(stream, response);
			return;
		}
		if (response.id === -1) {
			for (const watcher of this.#watchers.values()) {
				if (watcher.stream === stream) {
					recordProgress(watcher, response.revision);
				}
			}
			return;
		}
		const watcher = this.#watchers.get(`${stream}/${response.id}`);
		const isConfirmation = response.canceled && response.compactRevision === 0 && this.#cancelRequests.delete(`${stream}/${response.id}`);
		if (watcher === undefined && isConfirmation) {
			// As in etcd, a cancel request is confirmed even if a compaction has just canceled the watcher.
			return;
		}
		assert.ok(watcher !== undefined, `stream ${stream} received a response for unknown watcher ${response.id}`);
		if (response.canceled) {
			watcher.ended = response.compactRevision > 0 ? response.compactRevision : 'client';
			this.#watchers.delete(`${stream}/${response.id}`);
			return;
		}
		assert.ok(response.events.every(({ mod }) => mod <= response.revision));
		assert.ok(
			response.events.every(({ mod }) => mod > watcher.promised),
			`an event at or below the notified progress revision ${watcher.promised}: ${describe(watcher)}`,
		);
		if (response.events.length === 0) {
			recordProgress(watcher, response.revision);
			return;
		}
		watcher.responses.push(response);
	}

	/** The responses to a stream's requests arrive in order. */
	#created(stream: number, response: DecodedResponse): void {
		const at = this.#pending.findIndex((each) => each.stream === stream);
		const [request] = this.#pending.splice(at, 1);
		assert.ok(request !== undefined);
		const { startRevision, ...spec } = request;
		if (response.canceled) {
			assert.ok(spec.end !== '' && spec.end !== '\0' && spec.end <= spec.lo, 'a non-empty range was rejected');
			return;
		}
		const start = startRevision > 0 ? startRevision : response.revision + 1;
		const watcher: Expected = { ...spec, id: response.id, start, responses: [], promised: 0, ended: null };
		assert.ok(!this.#watchers.has(`${stream}/${response.id}`), `duplicate watch ID ${response.id}`);
		this.#watchers.set(`${stream}/${response.id}`, watcher);
		this.#all.push(watcher);
	}

	/** All clients acknowledge everything until no more responses arrive. */
	#finish(): void {
		this.harness.stalled.clear();
		this.harness.changed();
		for (let idle = 0; idle < 2;) {
			this.harness.settle();
			this.harness.endBatchIntervals(BATCHING_LIMITS.intervalsMax);
			this.#listen();
			idle = this.#unacked.every((bytes) => bytes === 0) ? idle + 1 : 0;
			for (let stream = 0; stream < STREAMS; stream++) {
				this.harness.ack(stream, this.#unacked[stream] as number);
				this.#unacked[stream] = 0;
			}
		}
		const { failed } = this.harness;
		assert.deepEqual(
			this.#pending.filter(({ stream }) => !failed.has(stream)),
			[],
		);
		for (const watcher of this.#all) {
			watcher.ended ??= failed.has(watcher.stream) ? 'failure' : null;
			this.#check(watcher);
		}
	}

	#check(watcher: Expected): void {
		const received = watcher.responses.flatMap(({ events }) => events.map((event) => formatEvent(event)));
		const expected = this.#expected(watcher).filter((event) => !this.#overwritten.has(event) || received.includes(event));
		if (watcher.ended === null) {
			assert.deepEqual(received, expected, describe(watcher));
		} else {
			// A canceled watcher must have received a prefix of its events, without gaps.
			assert.deepEqual(received, expected.slice(0, received.length), describe(watcher));
		}
		if (typeof watcher.ended === 'number') {
			const next = expected[received.length];
			assert.ok(watcher.ended <= this.model.compactRevision, describe(watcher));
			assert.ok(next === undefined || revisionOf(next) >= watcher.start);
		}
		this.#checkWhole(watcher);
		this.#checkPrevious(watcher);
	}

	#expected({ start, lo, end, noPut, noDelete }: Expected): string[] {
		const isWatched = (key: string): boolean => (end === '' ? key === lo : key >= lo && (end === '\0' || key < end));
		return this.model.events
			.filter(({ main, key, kv }) => main >= start && isWatched(key) && !(kv === null ? noDelete : noPut))
			.map(formatModelEvent);
	}

	/** Checks that no revision spans two responses, except as fragments. */
	#checkWhole(watcher: Expected): void {
		let last = 0;
		let isFragment = false;
		for (const response of watcher.responses) {
			const first = response.events[0]?.mod ?? last;
			assert.ok(isFragment ? first === last : first > last, `revision ${first} after ${last}: ${describe(watcher)}`);
			last = response.events.at(-1)?.mod ?? last;
			isFragment = response.fragment;
		}
		assert.ok(!isFragment || watcher.ended !== null);
	}

	/** Checks prev_kv against the previous revision. It may be missing only if compaction could have dropped it. */
	#checkPrevious(watcher: Expected): void {
		for (const event of watcher.responses.flatMap(({ events }) => events)) {
			const before = this.model.maps[event.mod - 1]?.get(event.key)?.value ?? null;
			const isCreation = event.type === 'PUT' && event.create === event.mod;
			const expected = watcher.prevKv && !isCreation ? before : null;
			assert.ok(event.previous === expected || (event.previous === null && event.mod - 1 < this.model.compactRevision), describe(watcher));
		}
	}
}

function formatModelEvent({ main, key, kv }: Model['events'][number]): string {
	return kv === null ? `delete ${key}@${main}` : `put ${key}@${main}=${kv.value}`;
}

function revisionOf(event: string): number {
	return Number(/@(\d+)/.exec(event)?.[1]);
}

function describe({ stream, id, lo, end, start, ended }: Expected): string {
	return `watcher ${stream}/${id} of ${lo}..${JSON.stringify(end)} from ${start}, ended ${ended}`;
}

test('watch: model: random watchers with random credit receive all of their events, in order and exactly once', async () => {
	await fc.assert(
		fc.property(fc.integer(), (seed) => new World(seed).run()),
		{ numRuns: RUNS, seed: testSeed(20_261_123) },
	);
});

test('watch: model: the same holds if most revisions with several changes are streamed', async () => {
	let pages = 0;
	const limits = fc.record({ recordsMax: fc.integer({ min: 1, max: 2 }), bytesMax: fc.constantFrom(100, 10_000) });
	const options = fc.record({ revisionLimits: limits, pageLimits: limits, fragmentBytes: fc.constantFrom(500, 200_000) });
	await fc.assert(
		fc.property(fc.integer(), options, (seed, drawn) => {
			const world = new World(seed, drawn);
			world.run();
			pages += world.harness.pages.length;
		}),
		{ numRuns: RUNS, seed: testSeed(20_261_231) },
	);
	assert.ok(pages >= 100, `only ${pages} pages were streamed`);
});

test('watch: model: the same holds if most small events are batched', async () => {
	const batchingLimits = { ...BATCHING_LIMITS, watchersMin: 1, burstResponses: 0, responsesPerInterval: 1 };
	const options = fc.constantFrom<Partial<WatchOptions>>({}, { fragmentBytes: 500 }, { revisionLimits: { recordsMax: 2, bytesMax: 10_000 } });
	await fc.assert(
		fc.property(fc.integer(), options, (seed, drawn) => new World(seed, { ...drawn, batchingLimits }).run()),
		{ numRuns: RUNS, seed: testSeed(20_261_231) },
	);
});
