/**
 * Grants many leases, each with one key, that all expire within the same second, and watches for the deletions. A lease expired early if its key's
 * deletion was seen less than its TTL after the grant was sent. That check is sound, because the watcher can only see a deletion late.
 */
import { Client, credentials } from '@grpc/grpc-js';
import { mvccpb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { LeaseClient } from '../clients/lease-client.ts';
import { WatchStreamClient } from '../clients/watch-stream.ts';
import { eventually } from '../eventually.ts';

export interface StormOptions {
	readonly endpoints: readonly string[];
	readonly leases: number;
	/** The time from the first grant until all leases expire. */
	readonly seconds: number;
	readonly grantersAtOnce: number;
}

interface Granted {
	readonly requestedAt: number;
	readonly ttl: number;
}

const PREFIX = 'storm/';
const encoder = new TextEncoder();
const decoder = new TextDecoder();
const DEADLINE_MS = 30_000;

export class LeaseStorm {
	readonly #options: StormOptions;
	readonly #clients: readonly LeaseClient[];
	readonly #watchClient: Client;
	readonly #granted = new Map<string, Granted>();
	/** The time at which each key's deletion was seen. */
	readonly #ended = new Map<string, number>();
	/** The earliest time at which a lease may expire. */
	#expiresAt = 0;

	constructor(options: StormOptions) {
		this.#options = options;
		this.#clients = options.endpoints.map((endpoint) => new LeaseClient(endpoint));
		this.#watchClient = new Client(new URL(options.endpoints[0] as string).host, credentials.createInsecure());
	}

	get ended(): number {
		return this.#ended.size;
	}

	/** Milliseconds from the earliest expiry time to the last deletion that was seen. */
	get lastedMs(): number {
		return Math.round(Math.max(...this.#ended.values()) - this.#expiresAt);
	}

	/** Resolves once the watcher is created and all leases are granted. */
	async begin(): Promise<void> {
		const watch = new WatchStreamClient(this.#watchClient);
		watch.create({ key: encoder.encode(PREFIX), range_end: encoder.encode('storm0') });
		await watch.next();
		// The watch ends with an error when the client is closed.
		void this.#watchFor(watch).catch(() => {});
		const beganAt = performance.now();
		this.#expiresAt = beganAt + this.#options.seconds * 1_000;
		let next = 0;
		const grantSome = async (): Promise<void> => {
			while (next < this.#options.leases) {
				next += 1;
				await this.#grant(next, beganAt);
			}
		};
		await Promise.all(Array.from({ length: this.#options.grantersAtOnce }, grantSome));
	}

	/** Waits until the deletion of every key has been seen. */
	async untilExpired(withinMs: number): Promise<void> {
		await eventually(() => this.#ended.size === this.#options.leases, { what: `${this.#options.leases} leases to expire`, withinMs, everyMs: 50 });
	}

	/** Returns the highest number of leases that any member still has. */
	async remaining(): Promise<number> {
		const counts = await Promise.all(this.#clients.map(async (client) => (await client.leases(DEADLINE_MS)).length));
		return Math.max(...counts);
	}

	early(): string[] {
		return [...this.#ended].flatMap(([key, seenAt]) => {
			const { requestedAt, ttl } = this.#granted.get(key) ?? { requestedAt: 0, ttl: 0 };
			const lived = seenAt - requestedAt;
			return lived < ttl * 1_000 ? [`${key}: ${Math.round(lived)} ms of ${ttl} s`] : [];
		});
	}

	close(): void {
		this.#watchClient.close();
		for (const client of this.#clients) {
			client.close();
		}
	}

	async #grant(number: number, beganAt: number): Promise<void> {
		const client = this.#clients[number % this.#clients.length] as LeaseClient;
		const requestedAt = performance.now();
		const ttl = Math.ceil(this.#options.seconds - (requestedAt - beganAt) / 1_000);
		const id = BigInt(number);
		const key = `${PREFIX}${number}`;
		this.#granted.set(key, { requestedAt, ttl });
		await client.grant(id, ttl, DEADLINE_MS);
		await client.put(key, id, DEADLINE_MS);
	}

	async #watchFor(watch: WatchStreamClient): Promise<void> {
		for (;;) {
			const { events } = await watch.next();
			const seenAt = performance.now();
			for (const event of events ?? []) {
				if (event.type === mvccpb.Event.EventType.DELETE) {
					this.#ended.set(decoder.decode(event.kv?.key ?? new Uint8Array(0)), seenAt);
				}
			}
		}
	}
}
