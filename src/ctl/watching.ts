/** A watch that goes on where it was when the connection is lost. */
import { setTimeout as pause } from 'node:timers/promises';
import type Long from 'long';
import { GRPC, isFromLearner, isStaleLogin, RpcError } from '../client/rpc-error.ts';
import { mvccpb, type etcdserverpb as pb } from '../rpc/generated/messages.js';
import { longFromNumber } from '../rpc/long-id.ts';
import { WATCH } from './methods.ts';
import type { Answer, Session, Stream } from './session.ts';

export type Watched = Answer<pb.WatchResponse.$Shape>;

const AGAIN_MILLISECONDS = 500;
/** In a row: a token given by --auth-jwt-token never becomes valid again. */
const STALE_LOGINS_MAX = 3;

export class Watching {
	readonly #session: Session;
	readonly #request: pb.WatchCreateRequest.$Properties;
	readonly #lost: (error: RpcError) => void;
	/** Of the next change; 0: from now on. */
	#next: Long;
	#stream: Stream<pb.WatchRequest.$Properties, pb.WatchResponse.$Shape> | null = null;
	#ended = false;
	#staleLogins = 0;

	/** lost: told once for each time that the server is gone. */
	constructor(session: Session, request: pb.WatchCreateRequest.$Properties, lost: (error: RpcError) => void = () => {}) {
		this.#session = session;
		this.#request = request;
		this.#lost = lost;
		this.#next = request.start_revision ?? longFromNumber(0);
	}

	/** Changes and progress; the last one has `canceled` if the server gave the watch up. To be read once. */
	async *answers(): AsyncGenerator<Watched, void, undefined> {
		for (let isLost = false; !this.#ended; ) {
			try {
				this.#stream = await this.#session.stream(WATCH.watch);
				this.#stream.send({ create_request: { ...this.#request, start_revision: this.#next } });
				for await (const answer of this.#stream.answers) {
					const { created, canceled, events } = answer.message;
					if (await this.#logsInAgain(answer)) {
						break;
					}
					isLost = false;
					this.#next = nextAfter(answer, this.#next);
					if (canceled || !created || (events ?? []).length > 0) {
						yield answer;
					}
					if (canceled) {
						return;
					}
				}
			} catch (error) {
				if (this.#ended) {
					return;
				}
				if (!(error instanceof RpcError && (await this.#mayGoOn(error)))) {
					throw error;
				}
				if (!isLost) {
					isLost = true;
					this.#lost(error);
				}
			}
			await pause(AGAIN_MILLISECONDS);
		}
	}

	askProgress(): void {
		this.#stream?.send({ progress_request: {} });
	}

	end(): void {
		this.#ended = true;
		this.#stream?.cancel();
	}

	/** True: the server cancelled the watch for credentials that are out of date, and the next stream gets new ones. */
	async #logsInAgain({ message: { canceled, cancel_reason } }: Watched): Promise<boolean> {
		this.#staleLogins = canceled && isStaleLogin(cancel_reason) ? this.#staleLogins + 1 : 0;
		if (this.#staleLogins === 0 || this.#staleLogins > STALE_LOGINS_MAX) {
			return false;
		}
		(await this.#session.channel()).forgetToken();
		return true;
	}

	/** If only a learner answers, the voters among the endpoints may come back. */
	async #mayGoOn(error: RpcError): Promise<boolean> {
		return error.code === GRPC.unavailable || (isFromLearner(error) && (await this.#session.endpoints()).length > 1);
	}
}

export function isDeletion({ type }: mvccpb.Event.$Properties): boolean {
	return type === mvccpb.Event.EventType.DELETE;
}

/** The header may be ahead of the changes that are told so far: only without any it says how far the watch is. */
function nextAfter({ message: { header, events, created, canceled } }: Watched, next: Long): Long {
	const last = events?.at(-1)?.kv?.mod_revision;
	if (last) {
		return last.add(1);
	}
	const isEarlier = canceled || (created && !next.isZero());
	return isEarlier || !header?.revision ? next : header.revision.add(1);
}
