/**
 * Forwards lease keepalives. All clients with the same credentials share one upstream stream, on which each lease has at most one renewal in flight,
 * so that a burst cannot delay other leases. Renewals that arrive meanwhile share the next one. They must not share the one in flight: a client counts
 * the TTL from its own request, and the earlier renewal may have been executed long before that.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { GRPC } from '../base/error-codes.ts';
import { KEEP_ALIVES_MAX } from '../base/limits.ts';
import type { Channel } from '../clients/library/channel.ts';
import type { Call } from '../clients/library/connection.ts';
import { etcdserverpb } from '../protocol/etcdpb/generated/messages.js';
import { decodeLeaseKeepAlive } from '../protocol/etcdpb/lease-codec.ts';
import { bigintFromLong } from '../protocol/etcdpb/long-id.ts';
import type { RpcStream, RpcStreamEvents } from '../protocol/interfaces/rpc-engine.ts';
import { UNREADABLE_MESSAGE } from '../server/calls/service-context.ts';
import { failCall, metadataOf } from './forward.ts';

const KEEP_ALIVE = '/etcdserverpb.Lease/LeaseKeepAlive';
const TRIES_MAX = 5;
const RETRY_MILLISECONDS = 200;

export class KeepAlives {
	readonly #channel: Channel;
	/** Keyed by the caller's credentials. */
	readonly #links = new Map<string, KeepAliveLink>();

	constructor(channel: Channel) {
		this.#channel = channel;
	}

	open(stream: RpcStream): RpcStreamEvents {
		const metadata = metadataOf(stream);
		const name = JSON.stringify([metadata['token'] ?? '', metadata['authorization'] ?? '']);
		const link = this.#links.getOrInsertComputed(name, () => new KeepAliveLink(this.#channel, metadata, () => this.#links.delete(name)));
		return link.open(stream);
	}

	close(): void {
		for (const link of this.#links.values()) {
			link.close();
		}
	}
}

/** One client's keepalive stream. */
interface ClientStream {
	readonly stream: RpcStream;
	/** The number of renewals that await a response. */
	inFlight: number;
	isHalfClosed: boolean;
}

/** The renewals of one lease. A client is listed once for each of its requests. */
interface Renewals {
	readonly request: Uint8Array;
	/** These get the response to the renewal in flight. */
	readonly sent: readonly ClientStream[];
	readonly waiting: ClientStream[];
}

class KeepAliveLink {
	readonly #channel: Channel;
	readonly #metadata: Readonly<Record<string, string>>;
	readonly #onUnused: () => void;
	readonly #end = new AbortController();
	readonly #clients = new Set<ClientStream>();
	/** Keyed by the lease ID. */
	readonly #pending = new Map<bigint, Renewals>();
	#call: Call | null = null;

	constructor(channel: Channel, metadata: Readonly<Record<string, string>>, onUnused: () => void) {
		this.#channel = channel;
		this.#metadata = metadata;
		this.#onUnused = onUnused;
		void this.#run();
	}

	open(stream: RpcStream): RpcStreamEvents {
		const client: ClientStream = { stream, inFlight: 0, isHalfClosed: false };
		this.#clients.add(client);
		return {
			message: (bytes) => this.#renew(client, bytes),
			halfClosed: () => {
				client.isHalfClosed = true;
				this.#maybeEnd(client);
			},
			drained: () => {},
			canceled: () => this.#leave(client),
		};
	}

	close(): void {
		this.#end.abort();
	}

	#renew(client: ClientStream, bytes: Uint8Array): void {
		const decoded = decodeLeaseKeepAlive(bytes);
		if (decoded === null || client.inFlight >= KEEP_ALIVES_MAX) {
			const [code, text] = decoded === null ? [GRPC.internal, UNREADABLE_MESSAGE] : [GRPC.resourceExhausted, 'etcdserver: too many requests'];
			client.stream.end(code, text);
			this.#leave(client);
			return;
		}
		client.inFlight += 1;
		const renewals = this.#pending.get(decoded.id);
		if (renewals === undefined) {
			this.#send(decoded.id, bytes, [client]);
		} else {
			renewals.waiting.push(client);
		}
	}

	#send(id: bigint, request: Uint8Array, clients: readonly ClientStream[]): void {
		this.#pending.set(id, { request, sent: clients, waiting: [] });
		this.#call?.write(request);
	}

	#maybeEnd(client: ClientStream): void {
		if (client.isHalfClosed && client.inFlight === 0 && this.#clients.has(client)) {
			client.stream.end(GRPC.ok, '');
			this.#leave(client);
		}
	}

	#leave(client: ClientStream): void {
		if (this.#clients.delete(client) && this.#clients.size === 0) {
			this.#onUnused();
			this.close();
		}
	}

	/** Resends pending renewals after a reconnect, which is safe because renewals are idempotent. */
	async #run(): Promise<void> {
		const { signal } = this.#end;
		for (let tries = 0; !signal.aborted; tries++) {
			try {
				const call = await this.#channel.stream(KEEP_ALIVE, { signal, metadata: this.#metadata });
				for (const { request } of this.#pending.values()) {
					call.write(request);
				}
				this.#call = call;
				for await (const response of call.messages) {
					tries = 0;
					this.#onResponse(response);
				}
			} catch (error) {
				if (tries >= TRIES_MAX || !isTransient(error)) {
					this.#fail(error);
					tries = 0;
				}
			}
			this.#call = null;
			await pause(RETRY_MILLISECONDS, undefined, { signal }).catch(() => {});
		}
	}

	#onResponse(response: Uint8Array): void {
		const id = bigintFromLong(etcdserverpb.LeaseKeepAliveResponse.decode(response).ID);
		const renewals = this.#pending.get(id);
		this.#pending.delete(id);
		if (renewals !== undefined && renewals.waiting.length > 0) {
			this.#send(id, renewals.request, renewals.waiting);
		}
		for (const client of renewals?.sent ?? []) {
			if (this.#clients.has(client)) {
				client.inFlight -= 1;
				client.stream.send(response);
				this.#maybeEnd(client);
			}
		}
	}

	/** Fails the streams of all waiting clients, which then reconnect. */
	#fail(error: unknown): void {
		const clients = new Set(this.#pending.values().flatMap(({ sent, waiting }) => [...sent, ...waiting]));
		this.#pending.clear();
		for (const client of clients) {
			failCall({ fail: (code, text) => client.stream.end(code, text) }, error);
			this.#leave(client);
		}
	}
}

function isTransient(error: unknown): boolean {
	return error instanceof Error && 'code' in error && error.code === GRPC.unavailable;
}
