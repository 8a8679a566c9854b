/**
 * Detects whether the cluster was restored from a backup while the proxy's Watch stream was down. A restored cluster keeps its ID and reuses revision
 * numbers. The only signs of a restore are that the revision has gone backward, or that the last delivered event is no longer in the history.
 */
import { EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import type { Channel } from '../../clients/library/channel.ts';
import { GRPC, RpcError } from '../../clients/library/rpc-error.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import { decodeWatchTail } from '../../protocol/etcdpb/watch-tail.ts';

/** The cancel reason for watchers after a restore. Do not change it: a proxy that connects through this proxy matches the text. */
export const RESTORED_REASON = 'quorate: the cluster was restored and has another history: read the keys again';

export interface Evidence {
	readonly token: string;
	/** A key that the token may read, including the namespace prefix. */
	readonly key: Uint8Array;
	/** A revision that the cluster is known to have reached. */
	readonly revision: number;
	/** The last encoded WatchResponse with events, or null if there was none. */
	readonly response: Uint8Array | null;
}

const { RangeRequest, RangeResponse } = etcdserverpb;

const RANGE = '/etcdserverpb.KV/Range';
const TIMEOUT_MILLISECONDS = 5_000;
const DELETE = 1;
/** These errors (compacted revision, rejected token) are not evidence of a restore. They are ignored here and left to the watch to report. */
const UNDECIDED: ReadonlySet<number> = new Set([GRPC.outOfRange, GRPC.permissionDenied, GRPC.unauthenticated, GRPC.invalidArgument]);

/** Returns the cluster's current revision if it was restored, and null otherwise. Throws if the cluster does not respond. */
export async function findRestore(channel: Channel, { token, key, revision, response }: Evidence): Promise<number | null> {
	const options = { timeoutMs: TIMEOUT_MILLISECONDS, metadata: token === '' ? {} : { token } };
	const read = async (request: object): Promise<etcdserverpb.RangeResponse> =>
		RangeResponse.decode(await channel.unary(RANGE, RangeRequest.encode(request as never).finish(), options));
	try {
		// The read is linearizable, so that a lagging member's old revision is not mistaken for a restore.
		const current = Number((await read({ key, keys_only: true })).header?.revision ?? 0);
		if (current < revision) {
			return current;
		}
		const event = response === null ? undefined : decodeWatchTail(response, 1).response.events.at(-1);
		if (!event?.kv) {
			return null;
		}
		const [found] = (await read({ key: event.kv.key, revision: event.kv.mod_revision })).kvs;
		const isSameRevision = Number(found?.mod_revision) === Number(event.kv.mod_revision);
		const isSamePut = isSameRevision && equalBytes(found?.value ?? EMPTY_BYTES, event.kv.value ?? EMPTY_BYTES);
		return (event.type === DELETE ? found === undefined : isSamePut) ? null : current;
	} catch (error) {
		if (error instanceof RpcError && UNDECIDED.has(error.code)) {
			return null;
		}
		throw error;
	}
}
