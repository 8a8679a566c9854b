/** A WatchActor on an in-memory keyspace. The test plays the roles of the store, the API worker with its clients, and the clock. */

import assert from 'node:assert/strict';
import { WatchActor, type WatchOptions, type WatchPorts } from '../../../../src/actors/watch/watch-actor.ts';
import type { Term } from '../../../../src/base/brand.ts';
import type { Engine, EngineReader } from '../../../../src/base/engine.ts';
import { WATCH_SLICE_RECORDS, WATCH_UNACKED_BYTES_MAX } from '../../../../src/base/limits.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { makeHeaderIds } from '../../../../src/protocol/etcdpb/response-header.ts';
import type { Inbox, Routes } from '../../../../src/protocol/routes.ts';
import type { WatchCreate, WatchPage, WatchResponses } from '../../../../src/protocol/watch-messages.ts';
import type { Operation } from '../../../../src/state/mvcc/operations.ts';
import { STOPPED_CLOCK } from '../../../support/fakes/idle-ports.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';
import { textOf } from '../../state/mvcc/model.ts';
import { Subject } from '../../state/mvcc/subject.ts';

export interface DecodedEvent {
	readonly type: 'PUT' | 'DELETE';
	readonly key: string;
	readonly value: string;
	readonly create: number;
	readonly mod: number;
	readonly version: number;
	/** The previous value, if the event has one. */
	readonly previous: string | null;
}

/** A decoded WatchResponse. `bytes` is its encoded size, which the client acknowledges, or 0 if the response was streamed. */
export interface DecodedResponse {
	readonly id: number;
	readonly revision: number;
	readonly term: number;
	readonly created: boolean;
	readonly canceled: boolean;
	readonly compactRevision: number;
	readonly reason: string;
	readonly fragment: boolean;
	readonly events: readonly DecodedEvent[];
	readonly bytes: number;
}

/** The responses of one stream that wait for a streamed response. A number is the size of a streamed response. */
interface Backlog {
	readonly workerId: number;
	readonly stream: number;
	readonly queue: (DecodedResponse | number)[];
	readonly pieces: Uint8Array[];
	isReading: boolean;
}

export function bytesOf(text: string): Uint8Array {
	return Uint8Array.from(Buffer.from(text, 'latin1'));
}

export function put(key: string, value = ''): Operation {
	return { kind: 'put', key: bytesOf(key), value: bytesOf(value), lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
}

export function remove(key: string, rangeEnd = ''): Operation {
	return { kind: 'delete_range', key: bytesOf(key), rangeEnd: bytesOf(rangeEnd), prevKv: false };
}

export function txn(...success: readonly Operation[]): Operation {
	return { kind: 'txn', compares: [], success, failure: [] };
}

function decodeEvent(event: pb.WatchResponse['events'][number]): DecodedEvent {
	const kv = event.kv;
	const previous = event.prev_kv;
	return {
		type: Number(event.type) === 1 ? 'DELETE' : 'PUT',
		key: textOf(kv?.key ?? new Uint8Array()),
		value: textOf(kv?.value ?? new Uint8Array()),
		create: Number(kv?.create_revision ?? 0),
		mod: Number(kv?.mod_revision ?? 0),
		version: Number(kv?.version ?? 0),
		previous: previous === null || previous === undefined ? null : textOf(previous.value ?? new Uint8Array()),
	};
}

export function decodeResponse(bytes: Uint8Array): DecodedResponse {
	const response = pb.WatchResponse.decode(bytes);
	return {
		id: Number(response.watch_id),
		revision: Number(response.header?.revision ?? 0),
		term: Number(response.header?.raft_term ?? 0),
		created: response.created,
		canceled: response.canceled,
		compactRevision: Number(response.compact_revision),
		reason: response.cancel_reason,
		fragment: response.fragment,
		events: response.events.map((event) => decodeEvent(event as pb.WatchResponse['events'][number])),
		bytes: bytes.length,
	};
}

export class WatchHarness {
	readonly actor: WatchActor;
	subject: Subject;
	readonly closed: number[] = [];
	/** Messages that the watch actor has posted. */
	posts: { readonly workerId: number; readonly message: WatchResponses }[] = [];
	readonly #engines: Map<number, Engine>;
	readonly #received = new Map<string, DecodedResponse[]>();
	#tasks: (() => void)[] = [];
	#generation = 1;
	readonly #backlogs = new Map<string, Backlog>();
	/** The streams that request no pages. */
	readonly stalled = new Set<number>();
	/** The error code of each stream whose streamed response failed. */
	readonly failed = new Map<number, number>();
	readonly pages: WatchPage[] = [];
	readonly batchTimers: (() => void)[] = [];

	/** `engine` defaults to an in-memory engine. */
	constructor(
		options: Partial<WatchOptions> = {},
		before: (subject: Subject) => void = () => {},
		{ engine, ...ports }: Partial<Pick<WatchPorts, 'notifyStore' | 'pins' | 'clock' | 'batchTimer'>> & { readonly engine?: Engine } = {},
	) {
		this.subject = new Subject(undefined, engine);
		this.#engines = new Map([[1, this.subject.engine]]);
		before(this.subject);
		this.actor = new WatchActor(
			{
				ids: makeHeaderIds(0xc1n, 0xa1n),
				apiWorkers: 2,
				generation: 1,
				progressTicks: 10,
				fragmentBytes: 2 ** 20,
				sliceRecords: WATCH_SLICE_RECORDS,
				unackedBytesMax: WATCH_UNACKED_BYTES_MAX,
				...options,
			},
			{
				outbox: { post: (_to, message, workerId = 0) => this.#record(message, workerId) },
				readers: { openGeneration: (generation) => this.#openGeneration(generation) },
				executor: { run: (work) => this.#tasks.push(work) },
				batchTimer: { run: (work) => this.batchTimers.push(work) },
				clock: STOPPED_CLOCK,
				notifyStore: null,
				pins: null,
				history: null,
				...ports,
			},
		);
		this.actor.start();
	}

	/** Executes the operations as one batch, and then notifies the watch actor. */
	commit(...operations: readonly Operation[]): void {
		this.commitSilently(...operations);
		this.changed();
	}

	commitSilently(...operations: readonly Operation[]): void {
		for (const operation of operations) {
			this.subject.raw(operation);
		}
	}

	compact(revision: number): void {
		this.subject.compact(revision);
	}

	sweepAll(): void {
		while (this.subject.sweep(100));
	}

	changed(): void {
		const { revision, compactRevision } = this.subject.state();
		this.send({ kind: 'changed', generation: this.#generation, revision, compactRevision, records: [] });
	}

	/** Simulates a snapshot installation: a new generation of the store, at the same revision or a later one. */
	replaceStore(next: (subject: Subject) => void): void {
		const engine = (this.subject.engine as MemoryEngine).fork();
		this.#generation++;
		this.#engines.set(this.#generation, engine);
		this.subject = new Subject(undefined, engine);
		next(this.subject);
	}

	create(
		stream: number,
		key: string,
		changes: Partial<Omit<WatchCreate, 'kind' | 'stream' | 'key' | 'rangeEnd'>> & { readonly rangeEnd?: string } = {},
	): void {
		const { rangeEnd = '', ...others } = changes;
		this.send({
			kind: 'watch_create',
			workerId: 0,
			stream,
			watchId: 0n,
			key: bytesOf(key),
			rangeEnd: bytesOf(rangeEnd),
			startRevision: 0,
			stamp: this.subject.state().revision,
			noPut: false,
			noDelete: false,
			prevKv: false,
			fragment: false,
			progressNotify: false,
			...others,
		});
	}

	cancel(stream: number, watchId: bigint): void {
		this.send({ kind: 'watch_cancel', workerId: 0, stream, watchId });
	}

	requestProgress(stream: number): void {
		this.send({ kind: 'watch_progress', workerId: 0, stream });
	}

	ack(stream: number, bytes: number, workerId = 0): void {
		this.send({ kind: 'watch_acked', workerId, streams: [stream], bytes: [bytes] });
	}

	close(stream: number, workerId = 0): void {
		this.send({ kind: 'watch_close', workerId, stream });
	}

	elect(term: number): void {
		this.send({ kind: 'role_changed', role: 'follower', term: term as Term, leader: 1 as never, silence: 0 });
	}

	send(message: Inbox<'watch'>): void {
		this.actor.receive(message);
	}

	/** Runs one iteration: the scheduled tasks, and then the actor's batched work. */
	iterate(): void {
		const tasks = this.#tasks;
		this.#tasks = [];
		for (const work of tasks) {
			work();
		}
		this.actor.endIteration();
		for (const backlog of this.#backlogs.values()) {
			const { workerId, stream, isReading } = backlog;
			if (!isReading && !this.stalled.has(stream)) {
				backlog.isReading = true;
				this.#tasks.push(() => this.send({ kind: 'watch_read', workerId, stream, isPreview: false }));
			}
		}
	}

	/** Iterates until the watch actor is idle. */
	settle(): void {
		this.iterate();
		for (let iterations = 0; this.#tasks.length > 0; iterations++) {
			if (iterations > 100_000) {
				throw new Error('the watch actor does not become idle');
			}
			this.iterate();
		}
	}

	/** Number of scheduled tasks. */
	get pending(): number {
		return this.#tasks.length;
	}

	endBatchIntervals(count: number): void {
		for (let i = 0; i < count; i++) {
			this.#tasks.push(...this.batchTimers.splice(0));
			this.iterate();
		}
	}

	tick(ticks = 1): void {
		for (let i = 0; i < ticks; i++) {
			this.actor.tick();
		}
		this.iterate();
	}

	/** Returns the responses that the stream has received since the last call. */
	received(stream: number, workerId = 0): readonly DecodedResponse[] {
		const key = `${workerId}/${stream}`;
		const received = this.#received.get(key) ?? [];
		this.#received.delete(key);
		return received;
	}

	/** Settles, and returns the stream's events as strings such as `put k@3=v` and `delete k@4`. */
	events(stream: number, workerId = 0): readonly string[] {
		this.settle();
		return this.received(stream, workerId).flatMap(({ events }) => events.map(formatEvent));
	}

	#record(message: Routes['watch']['api'], workerId: number): void {
		if (message.kind === 'watch_responses') {
			this.posts.push({ workerId, message });
			message.responses.map(decodeResponse).forEach((response, row) => {
				for (const stream of message.streams[row] ?? []) {
					const key = `${workerId}/${stream}`;
					(this.#backlogs.get(key)?.queue ?? this.#received.getOrInsertComputed(key, () => [])).push(response);
				}
			});
			return;
		}
		const { stream } = message;
		const key = `${workerId}/${stream}`;
		if (message.kind === 'watch_streamed') {
			this.#backlogs.getOrInsertComputed(key, () => ({ workerId, stream, queue: [], pieces: [], isReading: false })).queue.push(...message.sizes);
		} else if (message.code === 0) {
			this.#recordPage(key, message);
		} else {
			this.failed.set(stream, message.code);
		}
	}

	#recordPage(key: string, page: WatchPage): void {
		const backlog = this.#backlogs.get(key) as Backlog;
		const { queue, pieces } = backlog;
		this.pages.push(page);
		backlog.isReading = false;
		pieces.push(page.head, page.events);
		const missing = pieces.reduce((left, { length }) => left - length, queue[0] as number);
		assert.ok(missing >= 0, 'the pages exceed the announced size');
		if (missing === 0) {
			queue[0] = { ...decodeResponse(Buffer.concat(pieces.splice(0))), bytes: 0 };
		}
		while (typeof queue[0] === 'object') {
			this.#received.getOrInsertComputed(key, () => []).push(queue.shift() as DecodedResponse);
		}
		if (queue.length === 0) {
			this.#backlogs.delete(key);
		}
	}

	#openGeneration(generation: number): EngineReader {
		const engine: Engine = this.#engines.get(generation) ?? new MemoryEngine(STORE_TREE_NAMES);
		return { read: (work) => engine.read(work), pin: () => engine.pin(), commit: () => engine.commit?.(), close: () => this.closed.push(generation) };
	}
}

export function formatEvent(event: DecodedEvent): string {
	return event.type === 'PUT' ? `put ${event.key}@${event.mod}=${event.value}` : `delete ${event.key}@${event.mod}`;
}
