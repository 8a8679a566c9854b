/**
 * Streams live changes under a key prefix to one dashboard, like `tail -f`, using a watch on this API worker. The watch is never slowed down. If
 * events arrive faster than they can be displayed or sent, the oldest are dropped and only their number is reported.
 */
import { CODES, codeRow } from '../../base/error-codes.ts';
import { mvccpb } from '../../protocol/etcdpb/generated/messages.js';
import { decodeWatchTail } from '../../protocol/etcdpb/watch-tail.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { TailBatch, TailRow } from '../../protocol/interfaces/key-tail.ts';
import type { WatchStream } from '../../protocol/interfaces/watches.ts';
import { WATCH_DEFAULTS } from '../grpc/watch-requests.ts';

const { EventType } = mvccpb.Event;

export interface TailRange {
	/** `key` and `rangeEnd` have the same meaning as in an etcd watch request. */
	readonly key: Uint8Array;
	readonly rangeEnd: Uint8Array;
}

export interface TailStart {
	/** The first revision to report, or 0 to start from now. */
	readonly revision: number;
	/** True if some of the changes that the dashboard requested are skipped, because they were compacted or are too old. */
	readonly hasGap: boolean;
}

/** The maximum number of revisions to replay for a dashboard that reconnects. */
const MISSED_MAX = 50_000;

/** `after` is the last revision that the dashboard received, or 0 for a new tail. */
export function startAfter(after: number, { revision, compactRevision }: { readonly revision: number; readonly compactRevision: number }): TailStart {
	const start = Math.max(after + 1, compactRevision, revision - MISSED_MAX);
	return after === 0 ? { revision: 0, hasGap: false } : { revision: start, hasGap: start > after + 1 };
}

export interface KeyTailPorts {
	readonly worker: ApiWorker;
	/** Checks the user's current permissions. Returns 0 or an error code. */
	readonly authorize: () => number;
	/** Returns false if the batch was not sent because of backpressure. */
	readonly send: (batch: TailBatch) => boolean;
	/** Makes the dashboard reconnect and authenticate again. Called if `authorize` fails after the tail has started. */
	readonly reconnect: () => void;
}

/** The maximum number of rows per batch. */
const ROWS_MAX = 200;
/** Keys and values are truncated to this length. */
const SHOWN_BYTES_MAX = 512;
const GATHER_MILLISECONDS = 150;

export class KeyTail {
	readonly #ports: KeyTailPorts;
	#watch: WatchStream | null = null;
	#rows: TailRow[] = [];
	#leftOut = 0;
	#revision: number;
	#hasGap: boolean;
	#problem = '';
	#timer: NodeJS.Timeout | null = null;

	constructor(range: TailRange, start: TailStart, ports: KeyTailPorts) {
		this.#ports = ports;
		this.#revision = Math.max(0, start.revision - 1);
		this.#hasGap = start.hasGap;
		const code = ports.authorize();
		const watch =
			code === CODES.ok.code ? ports.worker.watches.open({ response: (bytes) => this.#onResponse(bytes), ended: (why) => this.#fail(why) }) : code;
		if (typeof watch === 'number') {
			this.#fail(watch);
			return;
		}
		this.#watch = watch;
		watch.create({ ...WATCH_DEFAULTS, ...range, startRevision: start.revision, fragment: true });
	}

	close(): void {
		clearTimeout(this.#timer ?? undefined);
		this.#watch?.close();
		this.#watch = null;
	}

	/** Always returns true, because the watch never waits for the connection. */
	#onResponse(bytes: Uint8Array): boolean {
		const { response, skipped } = decodeWatchTail(bytes, ROWS_MAX);
		const { header, created, canceled, cancel_reason: reason, fragment, events } = response;
		// Use the header's revision only for a watch that starts from now. A watch that is catching up may still be behind that revision.
		this.#revision = Number(events.at(-1)?.kv?.mod_revision ?? (this.#revision === 0 ? (header?.revision ?? 0) : this.#revision));
		// A dashboard that reconnects between two fragments must read their revision again.
		this.#revision -= fragment ? 1 : 0;
		this.#rows.push(...events.map(toRow));
		const over = Math.max(0, this.#rows.length - ROWS_MAX);
		this.#rows.splice(0, over);
		this.#leftOut += skipped + over;
		if (canceled) {
			this.#problem = reason === '' ? 'the watch was canceled' : reason;
		}
		if (created || canceled || events.length > 0) {
			this.#timer ??= setTimeout(() => this.#sendBatch(), GATHER_MILLISECONDS);
		}
		return true;
	}

	#fail(code: number): void {
		this.#problem = (codeRow(code) ?? CODES.timeout).text;
		this.#timer ??= setTimeout(() => this.#sendBatch(), GATHER_MILLISECONDS);
	}

	#sendBatch(): void {
		this.#timer = null;
		const { authorize, send, reconnect } = this.#ports;
		if (this.#watch !== null && authorize() !== CODES.ok.code) {
			this.close();
			reconnect();
		} else if (send({ rows: this.#rows, leftOut: this.#leftOut, revision: this.#revision, hasGap: this.#hasGap, problem: this.#problem })) {
			this.#rows = [];
			this.#leftOut = 0;
			this.#hasGap = false;
			if (this.#problem !== '') {
				this.close();
			}
		} else {
			this.#timer = setTimeout(() => this.#sendBatch(), GATHER_MILLISECONDS);
		}
	}
}

function toRow({ type, kv }: mvccpb.Event.$Properties): TailRow {
	const key = kv?.key ?? new Uint8Array();
	const value = kv?.value ?? new Uint8Array();
	return {
		type: type === EventType.DELETE ? 'delete' : 'put',
		key: truncate(key),
		keyBytes: key.length,
		revision: Number(kv?.mod_revision ?? 0),
		version: Number(kv?.version ?? 0),
		value: truncate(value),
		valueBytes: value.length,
	};
}

function truncate(bytes: Uint8Array): string {
	return Buffer.from(bytes.subarray(0, SHOWN_BYTES_MAX)).toString('base64');
}
