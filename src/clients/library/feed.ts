/**
 * Streams the changes to a key range without gaps or duplicates. If the watch stream breaks, the feed reconnects and resumes (watch-position.ts).
 * This relies on the server sending all events of a revision in one response.
 */

import { Backoff, wait } from './backoff.ts';
import { type Change, changeOf } from './entry.ts';
import { CompactedError, RestoredError } from './errors.ts';
import { GRPC, isTemporary, RpcError } from './rpc-error.ts';
import { Scope } from './scope.ts';
import type { Transport } from './transport.ts';
import { WatchPosition, type WatchStart } from './watch-position.ts';
import { numberOf, type WatchResponse, type WireRange } from './wire.ts';

export interface FeedOptions extends WatchStart {
	readonly range: WireRange;
	readonly previous: boolean;
	/** The type of change to filter out. */
	readonly without: 'put' | 'delete' | null;
	/** The timeout for establishing the watch. Once it is established, the feed tries to reconnect indefinitely. */
	readonly firstMs: number;
	readonly signal: AbortSignal;
	/** Called after a reconnect. Returns whether the keys at this revision match the caller's copy. */
	readonly isSameAt?: (revision: number) => Promise<boolean>;
}

export interface Batch {
	readonly changes: readonly Change[];
	/** All changes up to this revision have been delivered. */
	readonly revision: number;
}

const FILTERS = { put: [0], delete: [1] };
/** The backoff is reset after a stream that lasted this long or delivered a change. */
const HEALTHY_MILLISECONDS = 5_000;
const READ_MILLISECONDS = 10_000;

/** The first batch is empty and signals that the watch is established. The feed ends when the signal aborts. */
export async function* feedOf(transport: Transport, options: FeedOptions): AsyncGenerator<Batch, void, undefined> {
	const { signal, firstMs } = options;
	const firstEnd = performance.now() + firstMs;
	const backoff = new Backoff();
	const position = new WatchPosition(options);
	let isEstablished = false;
	/** The error of the last attempt that the timeout did not end. */
	let why = '';
	for (let isFirst = true; !signal.aborted; isFirst = false) {
		const began = performance.now();
		let isHealthy = false;
		// Closes the stream when the feed is aborted, the consumer stops reading, or the first response of the initial attempt is late.
		const attempt = new Scope().begin(signal);
		const timer = isEstablished || firstMs === Number.POSITIVE_INFINITY ? undefined : setTimeout(() => attempt.end(), Math.max(1, firstEnd - began));
		try {
			for await (const response of transport.watch(requestOf(options, position.start), attempt.signal)) {
				if (response.canceled && position.passesCompaction(numberOf(response.compact_revision))) {
					break;
				}
				throwIfCanceled(response, position.reached);
				clearTimeout(timer);
				const revision = numberOf(response.header?.revision);
				if (response.created) {
					await position.created(revision, options.range.key, (key, at) =>
						transport.call('KV/Range', { key, revision: at }, { signal: attempt.signal, timeoutMs: READ_MILLISECONDS }),
					);
					await throwIfKeysDiffer(options, isFirst ? null : position.reached);
				}
				const events = response.events ?? [];
				const changes = response.created && events.length === 0 ? [] : position.advance(revision, events).map(changeOf);
				isHealthy ||= changes.length > 0;
				if (changes.length > 0 || !isEstablished) {
					isEstablished = true;
					yield { changes, revision: position.reached ?? revision };
				}
			}
		} catch (error) {
			if (signal.aborted) {
				return;
			}
			if (!isRetryable(error)) {
				throw error;
			}
			why = attempt.signal.aborted && why !== '' ? why : (error as Error).message;
			if (!isEstablished && performance.now() >= firstEnd) {
				throw new RpcError(GRPC.deadlineExceeded, `the watch was not established within ${firstMs} ms: ${why}`, 'refused');
			}
		} finally {
			clearTimeout(timer);
			attempt.end();
		}
		if (isHealthy || performance.now() - began > HEALTHY_MILLISECONDS) {
			backoff.reset();
		}
		await wait(backoff.next(), signal).catch(() => {});
	}
}

function requestOf({ range, previous, without }: FeedOptions, start: number | null) {
	return {
		...range,
		// Progress notifications advance the resume revision while no keys change, which keeps it ahead of compaction.
		progress_notify: true,
		prev_kv: previous,
		...(start === null ? {} : { start_revision: start }),
		...(without === null ? {} : { filters: FILTERS[without] }),
	};
}

async function throwIfKeysDiffer({ isSameAt }: FeedOptions, revision: number | null): Promise<void> {
	if (revision !== null && isSameAt !== undefined && !(await isSameAt(revision))) {
		throw new RestoredError(revision);
	}
}

function throwIfCanceled({ canceled, compact_revision, cancel_reason }: WatchResponse, reached: number | null): void {
	if (!canceled) {
		return;
	}
	const compacted = numberOf(compact_revision);
	if (compacted > 0 || cancel_reason?.includes('compacted')) {
		throw new CompactedError((reached ?? 0) + 1, compacted);
	}
	const reason = cancel_reason ?? '';
	const code = /permission denied/i.test(reason) ? GRPC.permissionDenied : /no leader/.test(reason) ? GRPC.unavailable : GRPC.failedPrecondition;
	throw new RpcError(code, reason === '' ? 'the server canceled the watch' : reason);
}

function isRetryable(error: unknown): boolean {
	return error instanceof RpcError && (isTemporary(error) || RETRYABLE_CODES.has(error.code));
}

/** Here, these codes mean that the server is shutting down, the call timed out, or the token expired. A local abort never reaches this check. */
const RETRYABLE_CODES: ReadonlySet<number> = new Set([GRPC.cancelled, GRPC.deadlineExceeded, GRPC.unauthenticated]);
