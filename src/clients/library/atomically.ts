/** Runs a function as a serializable transaction. Its reads come from one revision, and its writes are committed only if those keys are unchanged. */
import { wait } from './backoff.ts';
import { Entry } from './entry.ts';
import { CompactedError } from './errors.ts';
import { bytesFrom, type Key, keyFrom, type Value } from './keys.ts';
import { type Listing, list } from './reading.ts';
import type { RequestOptions, Requests } from './requests.ts';
import { GRPC, RpcError } from './rpc-error.ts';
import { txnFrom } from './transaction.ts';
import type { PutRequest } from './wire.ts';
import { type PutSettings, putFrom } from './writing.ts';

/** The keys as one attempt of a transaction function sees them. */
export interface Draft {
	/** Sees the attempt's own writes. Their revisions and version are 0. */
	get(key: Key): Promise<Entry | null>;
	put(key: Key, value: Value, options?: Pick<PutSettings, 'lease'>): void;
	delete(key: Key): void;
}

/** A longer pause would let new transactions starve one that has had several conflicts. */
const PAUSE_MILLISECONDS_MAX = 100;

export async function atomically<T>(
	requests: Requests,
	work: (draft: Draft) => T | Promise<T>,
	options: RequestOptions & { readonly timeoutMs: number },
): Promise<T> {
	const deadline = performance.now() + options.timeoutMs;
	for (let count = 1; ; count++) {
		const attempt = new Attempt(requests, options);
		try {
			const result = await work(attempt);
			if (await attempt.commit()) {
				return result;
			}
		} catch (error) {
			if (!(error instanceof CompactedError && attempt.isCompacted)) {
				throw error;
			}
		} finally {
			attempt.end();
		}
		if (performance.now() >= deadline) {
			throw new RpcError(GRPC.aborted, `the transaction was not applied: all ${count} attempts in ${options.timeoutMs} ms had a conflict`, 'refused');
		}
		await wait(Math.random() * Math.min(2 ** count, PAUSE_MILLISECONDS_MAX), options.signal);
	}
}

class Attempt implements Draft {
	isCompacted = false;
	readonly #requests: Requests;
	readonly #options: RequestOptions;
	/** Both maps are indexed by the key's bytes, joined with commas. The first read sets the revision of the others. */
	readonly #reads = new Map<string, { readonly key: Uint8Array; readonly listing: Promise<Listing> }>();
	readonly #writes = new Map<string, { readonly key: Uint8Array; readonly put: PutRequest | null }>();
	#isEnded = false;

	constructor(requests: Requests, options: RequestOptions) {
		this.#requests = requests;
		this.#options = options;
	}

	async get(given: Key): Promise<Entry | null> {
		const key = this.#checked(given);
		const written = this.#writes.get(key.join());
		if (written !== undefined) {
			return written.put === null ? null : new Entry(written.put);
		}
		const read = this.#reads.get(key.join()) ?? { key, listing: this.#read(key) };
		this.#reads.set(key.join(), read);
		return (await read.listing).entries[0] ?? null;
	}

	put(given: Key, value: Value, { lease, ...others }: Pick<PutSettings, 'lease'> = {}): void {
		const key = this.#checked(given);
		const [unknown] = Object.keys(others);
		if (unknown !== undefined) {
			throw new TypeError(`a put in a transaction function has only the option lease, got ${unknown}`);
		}
		this.#writes.set(key.join(), { key, put: putFrom(key, new Uint8Array(bytesFrom(value, 'value')), lease === undefined ? {} : { lease }) });
	}

	delete(given: Key): void {
		const key = this.#checked(given);
		this.#writes.set(key.join(), { key, put: null });
	}

	/** Returns false after a conflict. The request is never repeated if it may have been applied, because its own writes would look like a conflict. */
	async commit(): Promise<boolean> {
		this.end();
		if (this.#writes.size === 0) {
			return true;
		}
		const compare = await Promise.all(
			this.#reads.values().map(async ({ key, listing }) => ({ key, modRevision: (await listing).entries[0]?.modRevision ?? 0 })),
		);
		const success = [...this.#writes.values()].map(({ key, put }) => (put === null ? { request_delete_range: { key } } : { request_put: put }));
		return (await this.#requests.once('KV/Txn', { ...txnFrom({ compare }), success }, this.#options)).succeeded === true;
	}

	end(): void {
		this.#isEnded = true;
	}

	async #read(key: Uint8Array): Promise<Listing> {
		const [first] = this.#reads.values();
		const at = first === undefined ? {} : { revision: (await first.listing).revision };
		return list(this.#requests, key, { ...this.#options, ...at }).catch((error: unknown) => {
			this.isCompacted ||= error instanceof CompactedError;
			throw error;
		});
	}

	#checked(key: Key): Uint8Array {
		if (this.#isEnded) {
			throw new TypeError('the transaction has ended: await every step inside its function');
		}
		// Keys and values are copied, because the caller may reuse its buffer before the commit.
		return new Uint8Array(keyFrom(key));
	}
}
