/** The large requests of the transfer clients. They are recorded like those of the other clients, so the same checkers verify their responses. */
import Long from 'long';
import { CODES } from '../../../src/base/error-codes.ts';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { UNKNOWN_OUTCOME_ERRORS } from '../client.ts';
import type { Dice } from '../dice.ts';
import { bytesOf, numberOf, type Operation } from '../history.ts';
import { seenOf } from '../watch-client.ts';
import type { RecordedStream } from '../watch-record.ts';
import type { World } from '../world.ts';
import { CANCELED, CLOSED, type Connection, RESET } from './connection.ts';

export const CALL_KINDS = ['put', 'put with prev_kv', 'get', 'list', 'sorted list', 'streamed list', 'watch'] as const;
export type CallKind = (typeof CALL_KINDS)[number];

/** The text is empty on success. */
type Done = (errorText: string) => void;
type Cancel = () => void;

const CLIENT_NUMBER = 2_000;
const ALL_KEYS = { key: bytesOf('b'), range_end: bytesOf('c') };
const BY_VALUE = { sort_order: 1, sort_target: 4 } as const;
/** A put may have taken effect in spite of these errors. */
const INTERRUPTIONS: readonly string[] = [CANCELED, CLOSED, RESET, CODES.stream_evicted.text, CODES.response_lost.text];
/** A watch replays this many of the latest puts. */
const WATCHED_PUTS = 8;

export class LargeCalls {
	readonly #world: World;
	readonly #dice: Dice;
	/** The revisions of the acknowledged puts. */
	readonly #revisions: number[] = [];

	constructor(world: World, dice: Dice) {
		this.#world = world;
		this.#dice = dice;
	}

	start(connection: Connection, kind: CallKind, done: Done): Cancel {
		const { keys, valueBytes } = this.#world.plan.transfers;
		const key = `b${String(this.#revisions.length < keys ? this.#revisions.length : this.#dice.below(keys)).padStart(3, '0')}`;
		if (kind === 'watch') {
			return this.#watch(connection, done);
		}
		if (kind === 'put' || kind === 'put with prev_kv') {
			// Values are unique, and sort like their keys.
			const value = Buffer.alloc(valueBytes, `${key} ${this.#world.nextOperation()} `);
			return this.#send(connection, 'Put', pb.PutRequest.encode({ key: bytesOf(key), value, prev_kv: kind !== 'put' }).finish(), done);
		}
		const range = kind === 'get' ? { key: bytesOf(key) } : { ...ALL_KEYS, ...(kind === 'sorted list' ? BY_VALUE : {}) };
		return this.#send(connection, kind === 'streamed list' ? 'RangeStream' : 'Range', pb.RangeRequest.encode(range).finish(), done);
	}

	/** True once every key has been written, provided that the puts were sent one at a time. */
	get isLoaded(): boolean {
		return this.#revisions.length >= this.#world.plan.transfers.keys;
	}

	#send(connection: Connection, method: 'Put' | 'Range' | 'RangeStream', request: Uint8Array, done: Done): Cancel {
		const world = this.#world;
		const operation: Operation = {
			id: world.nextOperation(),
			client: CLIENT_NUMBER,
			user: 'root',
			member: connection.process.memberContext.slot,
			method: method === 'Put' ? 'Put' : 'Range',
			request,
			mayBeStale: false,
			invoked: world.timeline.now,
			returned: Number.POSITIVE_INFINITY,
			outcome: 'open',
			response: null,
			errorText: '',
		};
		world.onOperationStart(operation);
		const parts: Uint8Array[] = [];
		return connection.start({
			path: `/etcdserverpb.KV/${method}`,
			request,
			isLastRequest: true,
			message: (bytes) => parts.push(method === 'RangeStream' ? rangeResponseIn(bytes) : bytes),
			ended: (errorText) => {
				// Concatenating protobuf messages merges them.
				this.#record(operation, errorText, errorText === '' ? Buffer.concat(parts) : null);
				done(errorText);
			},
		});
	}

	#record(operation: Operation, errorText: string, response: Uint8Array | null): void {
		const isUnknown = INTERRUPTIONS.includes(errorText) || UNKNOWN_OUTCOME_ERRORS.has(errorText);
		operation.outcome = isUnknown ? 'unknown' : response === null ? 'refused' : 'ok';
		operation.returned = isUnknown ? Number.POSITIVE_INFINITY : this.#world.timeline.now;
		operation.errorText = errorText;
		operation.response = response;
		this.#world.onOperationEnd(operation);
		if (operation.method === 'Put' && response !== null) {
			this.#revisions.push(numberOf(pb.PutResponse.decode(response).header?.revision));
		}
	}

	/** The watch succeeds once it has delivered the latest acknowledged put, or has reported a compaction. */
	#watch(connection: Connection, done: Done): Cancel {
		const revisions = this.#revisions.slice(-WATCHED_PUTS);
		const start = Math.min(...revisions);
		const member = connection.process.memberContext.slot;
		const stream: RecordedStream = {
			client: CLIENT_NUMBER,
			member,
			key: 'b',
			rangeEnd: 'c',
			start,
			noPut: false,
			noDelete: false,
			previous: true,
			seen: [],
		};
		this.#world.sessions.streams.push(stream);
		let result: string | null = null;
		const cancel = connection.start({
			path: '/etcdserverpb.Watch/Watch',
			request: pb.WatchRequest.encode({ create_request: { ...ALL_KEYS, start_revision: Long.fromNumber(start), prev_kv: true } }).finish(),
			isLastRequest: false,
			message: (bytes) => {
				result = this.#receiveEvents(stream, bytes, Math.max(...revisions));
				if (result !== null) {
					cancel();
				}
			},
			ended: (errorText) => done(result ?? (errorText || 'the watch ended without an error')),
		});
		return cancel;
	}

	/** Returns the result of the watch, or null if it continues. */
	#receiveEvents(stream: RecordedStream, bytes: Uint8Array, lastRevision: number): string | null {
		const response = pb.WatchResponse.decode(bytes);
		if (response.canceled && numberOf(response.compact_revision) === 0) {
			this.#world.logins.failed('root', response.cancel_reason);
			return `watch canceled: ${response.cancel_reason}`;
		}
		stream.seen.push(seenOf(response));
		return response.canceled || numberOf(response.events.at(-1)?.kv?.mod_revision) >= lastRevision ? '' : null;
	}
}

function rangeResponseIn(chunk: Uint8Array): Uint8Array {
	return pb.RangeResponse.encode(pb.RangeStreamResponse.decode(chunk).range_response ?? {}).finish();
}
