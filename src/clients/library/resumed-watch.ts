/**
 * Streams the responses of a watch without gaps or duplicates. If the stream breaks, the watch reconnects and resumes (watch-position.ts). This
 * relies on the server sending all events of a revision in one response.
 */

import { Backoff, wait } from './backoff.ts';
import { RestoredError } from './errors.ts';
import { GRPC, isTemporary, RpcError } from './rpc-error.ts';
import { Scope } from './scope.ts';
import type { Transport } from './transport.ts';
import { WatchPosition } from './watch-position.ts';
import { numberOf, type WatchCreateRequest, type WatchResponse, type WireEvent } from './wire.ts';

export interface WatchTransport<Response = WatchResponse> extends Pick<Transport, 'call'> {
	watch(request: WatchCreateRequest, signal: AbortSignal): AsyncIterable<Response>;
}

export interface ResumeOptions {
	/** True if the caller has read the keys at the revision before the start. If the cluster is later found below it, it must have been restored. */
	readonly followsRead?: boolean;
	/** The timeout for establishing the watch. Once it is established, the watch tries to reconnect indefinitely. */
	readonly firstMs: number;
	readonly signal: AbortSignal;
	/** Called after a reconnect. Returns whether the keys at this revision match the caller's copy. */
	readonly isSameAt?: (revision: number) => Promise<boolean>;
}

export interface Delivery<Response> {
	readonly response: Response;
	/** The response's events, without those that were delivered before. */
	readonly events: readonly WireEvent[];
	/** All events up to this revision have been delivered. Null if the watch has not started. */
	readonly reached: number | null;
}

/** The backoff is reset after a stream that lasted this long or delivered an event. */
const HEALTHY_MILLISECONDS = 5_000;
const READ_MILLISECONDS = 10_000;
/** Here, these codes mean that the server is shutting down, the call timed out, or the token expired. A local abort never reaches this check. */
const RETRYABLE_CODES: ReadonlySet<number> = new Set([GRPC.cancelled, GRPC.deadlineExceeded, GRPC.unauthenticated]);

/** Ends when the signal aborts, or after a response that cancels the watch. */
export async function* resumedWatch<Response extends WatchResponse>(
	transport: WatchTransport<Response>,
	request: WatchCreateRequest,
	options: ResumeOptions,
): AsyncGenerator<Delivery<Response>, void, undefined> {
	const { signal, firstMs, followsRead = false } = options;
	const firstEnd = performance.now() + firstMs;
	const backoff = new Backoff();
	const position = new WatchPosition({ from: numberOf(request.start_revision) || null, followsRead });
	let isEstablished = false;
	/** The error of the last attempt that the timeout did not end. */
	let why = '';
	for (let isFirst = true; !signal.aborted; isFirst = false) {
		const began = performance.now();
		let isHealthy = false;
		// Closes the stream when the watch is aborted, the consumer stops reading, or the first response of the initial attempt is late.
		const attempt = new Scope().begin(signal);
		const timer = isEstablished || firstMs === Number.POSITIVE_INFINITY ? undefined : setTimeout(() => attempt.end(), Math.max(1, firstEnd - began));
		try {
			for await (const response of transport.watch(startingAt(request, position.start), attempt.signal)) {
				if (response.canceled) {
					if (position.passesCompaction(numberOf(response.compact_revision))) {
						break;
					}
					throwIfLeaderless(response);
					yield { response, events: response.events ?? [], reached: position.reached };
					return;
				}
				clearTimeout(timer);
				const revision = numberOf(response.header?.revision);
				if (response.created) {
					await position.created(revision, request.key, (key, at) =>
						transport.call('KV/Range', { key, revision: at }, { signal: attempt.signal, timeoutMs: READ_MILLISECONDS }),
					);
					await throwIfKeysDiffer(options, isFirst ? null : position.reached);
				}
				const received = response.events ?? [];
				const events = response.created && received.length === 0 ? [] : position.advance(revision, received);
				isHealthy ||= events.length > 0;
				isEstablished = true;
				yield { response, events, reached: position.reached };
			}
		} catch (error) {
			if (signal.aborted) {
				return;
			}
			if (!isResumable(error)) {
				throw error;
			}
			why = attempt.signal.aborted && why !== '' ? why : error.message;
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

/** True if a watch reconnects after this error. */
export function isResumable(error: unknown): error is RpcError {
	return error instanceof RpcError && (isTemporary(error) || RETRYABLE_CODES.has(error.code));
}

/** Reuses the request if possible, because a 64-bit start revision may lose precision as a JavaScript number. */
function startingAt(request: WatchCreateRequest, start: number | null): WatchCreateRequest {
	return start === null || start === numberOf(request.start_revision) ? request : { ...request, start_revision: start };
}

function throwIfLeaderless({ cancel_reason: reason }: WatchResponse): void {
	if (reason?.includes('no leader')) {
		throw new RpcError(GRPC.unavailable, reason);
	}
}

async function throwIfKeysDiffer({ isSameAt }: ResumeOptions, revision: number | null): Promise<void> {
	if (revision !== null && isSameAt !== undefined && !(await isSameAt(revision))) {
		throw new RestoredError(revision);
	}
}
