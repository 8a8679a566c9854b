/**
 * Coalesces lease keepalives. All clients with the same credentials share one upstream stream. Concurrent renewals of the same lease share one
 * request.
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
import { UNREADABLE_MESSAGE } from '../server/grpc/service-context.ts';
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

class KeepAliveLink {
	readonly #channel: Channel;
	readonly #metadata: Readonly<Record<string, string>>;
	readonly #onUnused: () => void;
	readonly #end = new AbortController();
	readonly #clients = new Set<ClientStream>();
	/** The renewal in flight for each lease, and the clients that wait for it. */
	readonly #pending = new Map<bigint, { readonly request: Uint8Array; readonly clients: ClientStream[] }>();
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
		const pending = this.#pending.get(decoded.id);
		if (pending === undefined) {
			this.#pending.set(decoded.id, { request: bytes, clients: [client] });
			this.#call?.write(bytes);
		} else {
			pending.clients.push(client);
		}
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
		const pending = this.#pending.get(id);
		this.#pending.delete(id);
		for (const client of pending?.clients ?? []) {
			client.inFlight -= 1;
			if (this.#clients.has(client)) {
				client.stream.send(response);
				this.#maybeEnd(client);
			}
		}
	}

	/** Fails the streams of all waiting clients, which then reconnect. */
	#fail(error: unknown): void {
		const waiting = new Set([...this.#pending.values()].flatMap(({ clients }) => clients));
		this.#pending.clear();
		for (const client of waiting) {
			failCall({ fail: (code, text) => client.stream.end(code, text) }, error);
			this.#leave(client);
		}
	}
}

function isTransient(error: unknown): boolean {
	return error instanceof Error && 'code' in error && error.code === GRPC.unavailable;
}
