/** Turns the responses of a watch (resumed-watch.ts) into batches of changes, and its cancellation into an error. */

import { wait } from './backoff.ts';
import { type Change, changeOf } from './entry.ts';
import { CompactedError } from './errors.ts';
import { type ResumeOptions, resumedWatch, type WatchTransport } from './resumed-watch.ts';
import { GRPC, RpcError } from './rpc-error.ts';
import { numberOf, type WatchCreateRequest, type WatchResponse, type WireRange } from './wire.ts';

export interface FeedOptions extends ResumeOptions {
	readonly range: WireRange;
	/** The first revision to deliver, or null to start from now. */
	readonly from: number | null;
	readonly previous: boolean;
	/** The type of change to filter out. */
	readonly without: Change['type'] | null;
}

export interface Batch {
	readonly changes: readonly Change[];
	/** All changes up to this revision have been delivered. */
	readonly revision: number;
}

const FILTERS = { put: [0], delete: [1] };
const REFUSED_PAUSE_MILLISECONDS = 500;

/** The first batch is empty and signals that the watch is established. The feed ends when the signal aborts. */
export async function* feedOf(transport: WatchTransport, options: FeedOptions): AsyncGenerator<Batch, void, undefined> {
	let isFirst = true;
	for await (const { response, events, reached } of resumedWatch(transport, requestOf(options), options)) {
		throwIfCanceled(response, reached);
		if (events.length > 0 || isFirst) {
			isFirst = false;
			yield { changes: events.map(changeOf), revision: reached ?? numberOf(response.header?.revision) };
		}
	}
}

/**
 * Waits for a change after the caller's read at `revision`. Also resolves if a change may have been missed, or if the server refuses the watch, so the
 * caller must read again. That read reports a lost permission.
 */
export async function untilChanged(
	transport: WatchTransport,
	{ revision, signal, ...watched }: Pick<FeedOptions, 'range' | 'without' | 'signal'> & { readonly revision: number },
): Promise<void> {
	const options = { ...watched, signal, from: revision + 1, followsRead: true, previous: false, firstMs: Number.POSITIVE_INFINITY };
	try {
		for await (const { response, events } of resumedWatch(transport, requestOf(options), options)) {
			if (events.length > 0) {
				return;
			}
			if (response.canceled && numberOf(response.compact_revision) === 0) {
				await wait(REFUSED_PAUSE_MILLISECONDS, signal).catch(() => {});
			}
		}
	} catch (error) {
		if (!(error instanceof CompactedError)) {
			throw error;
		}
	}
}

function requestOf({ range, from, previous, without }: FeedOptions): WatchCreateRequest {
	return {
		...range,
		// Progress notifications advance the resume revision while no keys change, which keeps it ahead of compaction.
		progress_notify: true,
		prev_kv: previous,
		...(from === null ? {} : { start_revision: from }),
		...(without === null ? {} : { filters: FILTERS[without] }),
	};
}

function throwIfCanceled({ canceled, compact_revision, cancel_reason }: WatchResponse, reached: number | null): void {
	if (!canceled) {
		return;
	}
	const compacted = numberOf(compact_revision);
	const reason = cancel_reason ?? '';
	if (compacted > 0 || reason.includes('compacted')) {
		throw new CompactedError((reached ?? 0) + 1, compacted);
	}
	const code = /permission denied/i.test(reason) ? GRPC.permissionDenied : GRPC.failedPrecondition;
	throw new RpcError(code, reason === '' ? 'the server canceled the watch' : reason);
}
