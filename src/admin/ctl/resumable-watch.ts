/** The client library's resuming watch, with responses that a command can print. It fails if the cluster was restored from a backup. */
import { resumedWatch } from '../../clients/library/resumed-watch.ts';
import type { RpcError } from '../../clients/library/rpc-error.ts';
import type { WatchCreateRequest } from '../../clients/library/wire.ts';
import { mvccpb, etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import type { RpcResponse, Session } from './session.ts';
import { SessionTransport } from './session-transport.ts';

export type WatchResponse = RpcResponse<pb.WatchResponse.$Shape>;

export interface WatchRequest extends WatchCreateRequest {
	/** True if the caller has read the keys at start_revision - 1. */
	readonly followsRead?: boolean;
}

export class ResumableWatch {
	readonly #request: WatchRequest;
	readonly #transport: SessionTransport;
	readonly #ended = new AbortController();

	/** `onOutage` is called once per outage. */
	constructor(session: Session, request: WatchRequest, onOutage: (error: RpcError) => void = () => {}) {
		this.#request = request;
		this.#transport = new SessionTransport(session, { isAdmitted: request.followsRead === true, onOutage });
	}

	/** Yields events and progress notifications. If the server cancels the watch, the last response has `canceled` set. May be called only once. */
	async *responses(): AsyncGenerator<WatchResponse, void, undefined> {
		const { followsRead = false, ...request } = this.#request;
		const options = { followsRead, firstMs: Number.POSITIVE_INFINITY, signal: this.#ended.signal };
		for await (const { response, events } of resumedWatch(this.#transport, request, options)) {
			const { raw, created, canceled } = response;
			const received = raw.message.events ?? [];
			const isProgress = received.length === 0 && !created;
			if (events.length > 0 && events.length < received.length) {
				const message = { ...raw.message, events: events as typeof received };
				yield { ...raw, message, bytes: pb.WatchResponse.encode(message).finish() };
			} else if (events.length > 0 || isProgress || canceled) {
				yield raw;
			}
		}
	}

	requestProgress(): void {
		this.#transport.requestProgress();
	}

	end(): void {
		this.#ended.abort();
	}
}

export function isDeletion({ type }: mvccpb.Event.$Properties): boolean {
	return type === mvccpb.Event.EventType.DELETE;
}
