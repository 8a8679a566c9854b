/**
 * Keeps a lease alive, retrying after connection failures until the lease would have expired. Unlike the client library's Lease class, this code can
 * renew a lease that another client created. It also yields each response for printing, and fails on the first permanent error.
 */

import type Long from 'long';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { wait } from '../../clients/library/backoff.ts';
import { GRPC, isTemporary, RpcError } from '../../clients/library/rpc-error.ts';
import type { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { LEASE } from './methods.ts';
import type { RpcResponse, Session } from './session.ts';

type KeepAliveResponse = RpcResponse<pb.LeaseKeepAliveResponse.$Shape>;

/** The renewal interval, as a fraction of the TTL. The rest of the TTL is left for retrying a failed renewal. */
const TTL_FRACTION = 1 / 3;
const RETRY_MILLISECONDS = 500;

/** A TTL of 0 or less in the response means that the lease no longer exists. */
export async function renew(session: Session, id: Long, timeoutMs = session.commandMs): Promise<KeepAliveResponse> {
	const stream = await session.stream(LEASE.keepAlive, timeoutMs);
	stream.send({ ID: id });
	const first = await stream.responses.next();
	if (first.done === true) {
		throw new RpcError(GRPC.unavailable, 'the server closed the keep-alive stream without a response');
	}
	// etcd's gRPC proxy drops the response if the stream ends earlier. A canceled stream would count as a failed call in the server's metrics.
	stream.end();
	stream.responses.next().then(stream.cancel, stream.cancel);
	return first.value;
}

/** Yields the response to each renewal, and ends once the lease no longer exists. Throws if no renewal succeeds before the TTL runs out. */
export async function* renewals(session: Session, id: Long, signal?: AbortSignal): AsyncGenerator<KeepAliveResponse, void, undefined> {
	let deadline = performance.now() + session.commandMs;
	while (!signal?.aborted) {
		try {
			const response = await renew(session, id, Math.max(deadline - performance.now(), 1));
			const ttlMs = Number(response.message.TTL ?? 0) * MILLISECONDS_PER_SECOND;
			if (ttlMs <= 0) {
				return;
			}
			deadline = performance.now() + ttlMs;
			yield response;
			await wait(ttlMs * TTL_FRACTION, signal).catch(() => {});
		} catch (error) {
			const isTransient = error instanceof RpcError && (isTemporary(error) || error.code === GRPC.deadlineExceeded);
			if (!isTransient || performance.now() + RETRY_MILLISECONDS >= deadline) {
				throw error;
			}
			await wait(RETRY_MILLISECONDS, signal).catch(() => {});
		}
	}
}
