/** Runs the client library's watches, leases and locks over a command's session, with the command's timeout, token and error messages. */
import type Long from 'long';
import { EXIT, Failure } from '../../base/arguments/failure.ts';
import { CODECS } from '../../clients/library/grpc-transport.ts';
import { isResumable, type WatchTransport } from '../../clients/library/resumed-watch.ts';
import { DroppedError, GRPC, isFromLearner, type RpcError } from '../../clients/library/rpc-error.ts';
import type { TransportOptions } from '../../clients/library/transport.ts';
import type { Method, Methods, WatchCreateRequest } from '../../clients/library/wire.ts';
import type { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { LEASE, WATCH } from './methods.ts';
import { type RpcResponse, responseOf, type Session, type Stream, textOfError } from './session.ts';

/** A message as the library reads it, with the response that a command prints. */
type WithRaw<Message> = Message & { readonly raw: RpcResponse<Message> };

export interface SessionTransportOptions {
	/** True if the server will have served this client before the first watch. Otherwise, dropped connections may mean that it refuses the client. */
	readonly isAdmitted: boolean;
	/** Called once per outage of a watch. */
	readonly onOutage?: (error: RpcError) => void;
}

/** Limits consecutive login retries. Otherwise an invalid --auth-jwt-token, which cannot be renewed, would be retried forever. */
const STALE_LOGINS_MAX = 3;

/** Serves one watch at a time. */
export class SessionTransport implements WatchTransport<WithRaw<pb.WatchResponse.$Shape>> {
	readonly #session: Session;
	readonly #onOutage: SessionTransportOptions['onOutage'];
	#stream: Stream<pb.WatchRequest.$Properties, pb.WatchResponse.$Shape> | null = null;
	#isDisconnected = false;
	#staleLogins = 0;
	/** Until the server has responded once, dropped connections are retried only up to this time. */
	#givesUpAt: number;

	constructor(session: Session, { isAdmitted, onOutage }: SessionTransportOptions) {
		this.#session = session;
		this.#onOutage = onOutage;
		this.#givesUpAt = isAdmitted ? Number.POSITIVE_INFINITY : performance.now() + session.commandMs;
	}

	async call<M extends Method>(method: M, request: Methods[M]['request'], { timeoutMs }: TransportOptions): Promise<Methods[M]['response']> {
		const response =
			method === 'Lease/LeaseKeepAlive'
				? renew(this.#session, (request as pb.LeaseKeepAliveRequest.$Properties).ID as Long, timeoutMs)
				: this.#session.call({ path: `/etcdserverpb.${method}`, ...CODECS[method] }, request as never, timeoutMs);
		return (await response).message as Methods[M]['response'];
	}

	async *watch(request: WatchCreateRequest, signal: AbortSignal): AsyncGenerator<WithRaw<pb.WatchResponse.$Shape>, void, undefined> {
		try {
			const stream = await this.#session.stream(WATCH.watch);
			if (signal.aborted) {
				return stream.cancel();
			}
			signal.addEventListener('abort', stream.cancel, { once: true });
			this.#stream = stream;
			stream.send({ create_request: request as pb.WatchCreateRequest.$Properties });
			for await (const response of stream.responses) {
				this.#givesUpAt = Number.POSITIVE_INFINITY;
				if (await this.#maybeReauthenticate(response.message)) {
					return;
				}
				this.#isDisconnected = false;
				yield withRaw(response);
			}
		} catch (error) {
			if (!signal.aborted && isResumable(error)) {
				await this.#reportOutage(error);
			}
			throw error;
		}
	}

	requestProgress(): void {
		this.#stream?.send({ progress_request: {} });
	}

	/** If the server canceled the watch because of a stale or missing auth token, returns true. The next stream has a new token. */
	async #maybeReauthenticate({ canceled, cancel_reason }: pb.WatchResponse.$Shape): Promise<boolean> {
		const isRenewed = canceled && (await (await this.#session.channel()).renewLogin(cancel_reason));
		this.#staleLogins = isRenewed ? this.#staleLogins + 1 : 0;
		return this.#staleLogins > 0 && this.#staleLogins <= STALE_LOGINS_MAX;
	}

	/** Throws a Failure, which ends the watch, if the error is a refusal rather than an outage. */
	async #reportOutage(error: RpcError): Promise<void> {
		const isShutOut = error instanceof DroppedError && performance.now() >= this.#givesUpAt;
		// A learner rejects watches. Another endpoint may be a voter that is temporarily down.
		const isOutage = error.code === GRPC.unavailable || (isFromLearner(error) && (await this.#session.endpoints()).length > 1);
		if (isShutOut || !isOutage) {
			throw new Failure(EXIT.error, textOfError(error), { cause: error });
		}
		if (!this.#isDisconnected) {
			this.#isDisconnected = true;
			this.#onOutage?.(error);
		}
	}
}

/** A TTL of 0 or less in the response means that the lease no longer exists. */
export async function renew(session: Session, id: Long, timeoutMs = session.commandMs): Promise<RpcResponse<pb.LeaseKeepAliveResponse.$Shape>> {
	const { request, response } = LEASE.keepAlive;
	const channel = await session.channel();
	return responseOf(response, await channel.keepAlive(request.encode({ ID: id }).finish(), session.callOptions(timeoutMs)));
}

export function withRaw<Message>(raw: RpcResponse<Message>): WithRaw<Message> {
	return { ...raw.message, raw };
}
