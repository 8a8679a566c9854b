/** A watch that resumes at its last revision after a lost connection. It fails if the cluster was restored from a backup in the meantime. */
import { setTimeout as pause } from 'node:timers/promises';
import { DroppedError, GRPC, isFromLearner, RpcError } from '../../clients/library/rpc-error.ts';
import { WatchPosition } from '../../clients/library/watch-position.ts';
import { mvccpb, etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../protocol/etcdpb/long-id.ts';
import { KV, WATCH } from './methods.ts';
import type { RpcResponse, Session, Stream } from './session.ts';

export type WatchResponse = RpcResponse<pb.WatchResponse.$Shape>;

export interface WatchRequest extends pb.WatchCreateRequest.$Properties {
	/** True if the caller has read the keys at start_revision - 1. If the cluster is later found below that revision, it must have been restored. */
	readonly followsRead?: boolean;
}

const RETRY_MILLISECONDS = 500;
const READ_MILLISECONDS = 10_000;
/** Limits consecutive login retries. Otherwise an invalid --auth-jwt-token, which cannot be renewed, would be retried forever. */
const STALE_LOGINS_MAX = 3;

export class ResumableWatch {
	readonly #session: Session;
	readonly #request: pb.WatchCreateRequest.$Properties;
	readonly #onDisconnect: (error: RpcError) => void;
	readonly #position: WatchPosition;
	#stream: Stream<pb.WatchRequest.$Properties, pb.WatchResponse.$Shape> | null = null;
	#ended = false;
	#staleLogins = 0;
	/** Until the server has responded once, dropped connections are retried only up to this time. The server may be refusing this client. */
	#givesUpAt: number;

	/** `lost` is called once per outage. */
	constructor(session: Session, { followsRead = false, ...request }: WatchRequest, lost: (error: RpcError) => void = () => {}) {
		this.#session = session;
		this.#request = request;
		this.#onDisconnect = lost;
		this.#givesUpAt = followsRead ? Number.POSITIVE_INFINITY : performance.now() + session.commandMs;
		this.#position = new WatchPosition({ from: Number(request.start_revision ?? 0) || null, followsRead });
	}

	/** Yields events and progress notifications. If the server cancels the watch, the last response has `canceled` set. May be called only once. */
	async *responses(): AsyncGenerator<WatchResponse, void, undefined> {
		for (let isLost = false; !this.#ended; ) {
			try {
				this.#stream = await this.#session.stream(WATCH.watch);
				if (this.#ended) {
					this.#stream.cancel();
					return;
				}
				this.#stream.send({ create_request: this.#nextRequest() });
				for await (const response of this.#stream.responses) {
					this.#givesUpAt = Number.POSITIVE_INFINITY;
					const { canceled, compact_revision: compacted } = response.message;
					if ((await this.#maybeReauthenticate(response)) || (canceled && this.#position.passesCompaction(Number(compacted ?? 0)))) {
						this.#stream.cancel();
						break;
					}
					const undelivered = canceled ? response : await this.#deduplicate(response);
					isLost = false;
					if (undelivered !== null) {
						yield undelivered;
					}
					if (canceled) {
						return;
					}
				}
			} catch (error) {
				this.#stream?.cancel();
				if (this.#ended) {
					return;
				}
				if (!(error instanceof RpcError && (await this.#isRetryable(error)))) {
					throw error;
				}
				if (!isLost) {
					isLost = true;
					this.#onDisconnect(error);
				}
			}
			await pause(RETRY_MILLISECONDS);
		}
	}

	requestProgress(): void {
		this.#stream?.send({ progress_request: {} });
	}

	end(): void {
		this.#ended = true;
		this.#stream?.cancel();
	}

	#nextRequest(): pb.WatchCreateRequest.$Properties {
		const { start } = this.#position;
		// Reuse the original request if possible, because a 64-bit --rev may lose precision as a JavaScript number.
		const isAsGiven = start === null || start === Number(this.#request.start_revision);
		return isAsGiven ? this.#request : { ...this.#request, start_revision: longFromNumber(start) };
	}

	/** Removes the events that were already delivered. Returns null if nothing is left. */
	async #deduplicate(response: WatchResponse): Promise<WatchResponse | null> {
		const { created, header } = response.message;
		const [revision, events] = [Number(header?.revision ?? 0), response.message.events ?? []];
		if (created) {
			await this.#position.created(revision, this.#request.key ?? new Uint8Array(), (key, at) => this.#read(key, at));
			if (events.length === 0) {
				return null;
			}
		}
		const fresh = this.#position.advance(revision, events);
		if (fresh.length === events.length) {
			return response;
		}
		const message = { ...response.message, events: [...fresh] };
		return fresh.length === 0 ? null : { ...response, message, bytes: pb.WatchResponse.encode(message).finish() };
	}

	/** A timeout is treated as a lost connection. */
	async #read(key: Uint8Array, revision: number): Promise<pb.RangeResponse.$Shape> {
		try {
			return (await this.#session.call(KV.range, { key, revision: longFromNumber(revision) }, READ_MILLISECONDS)).message;
		} catch (error) {
			throw error instanceof RpcError && error.code === GRPC.deadlineExceeded ? new RpcError(GRPC.unavailable, error.message) : error;
		}
	}

	/** If the server canceled the watch because of a stale or missing auth token, returns true. The next stream has a new token. */
	async #maybeReauthenticate({ message: { canceled, cancel_reason } }: WatchResponse): Promise<boolean> {
		const isRenewed = canceled && (await (await this.#session.channel()).renewLogin(cancel_reason));
		this.#staleLogins = isRenewed ? this.#staleLogins + 1 : 0;
		return this.#staleLogins > 0 && this.#staleLogins <= STALE_LOGINS_MAX;
	}

	/** A learner rejects watches. Retry if there are other endpoints, because one of them may be a voter that is temporarily down. */
	async #isRetryable(error: RpcError): Promise<boolean> {
		if (error instanceof DroppedError && performance.now() >= this.#givesUpAt) {
			return false;
		}
		return error.code === GRPC.unavailable || (isFromLearner(error) && (await this.#session.endpoints()).length > 1);
	}
}

export function isDeletion({ type }: mvccpb.Event.$Properties): boolean {
	return type === mvccpb.Event.EventType.DELETE;
}
