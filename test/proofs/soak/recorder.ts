/** Sends the requests of kube-apiserver to the members that respond, retries those that fail, and records every attempt in a History. */
import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import type { EtcdCaller } from '../../support/clients/etcd-caller.ts';
import { RpcError } from '../../support/clients/grpc-client.ts';
import { delay } from '../../support/eventually.ts';
import { type Change, digestOf, type History } from './history.ts';

const DEADLINE_MS = 5_000;
const FILL_DEADLINE_MS = 120_000;
const RETRY_MS = 200;
const ATTEMPTS_MAX = 100;
const PAGE_KEYS = 500;
const TARGET_MOD = 2;
/** DEADLINE_EXCEEDED and UNAVAILABLE. */
const STATUSES_OF_FAULTS = [4, 14];

export function changeOf({ key, mod_revision, value }): Change {
	return { key, revision: Number(mod_revision), checksum: crc32(value) };
}

export class Recorder {
	readonly history: Omit<History, 'changes'> = { initial: [], acknowledged: [], unknown: [], reads: [] };
	/** The errors that no fault explains. */
	readonly unexpectedErrors = new Set<string>();
	/** The highest revision in any response so far. */
	revision = 0;
	readonly #callers: readonly EtcdCaller[];
	readonly #failing = new Set<EtcdCaller>();
	readonly #listedRevisions = new Map<string, number>();
	#attempts = 0;

	constructor(callers: readonly EtcdCaller[]) {
		this.#callers = callers;
	}

	/** A compaction above this revision would end a list that is in progress. */
	get oldestNeededRevision(): number {
		return Math.min(this.revision, ...this.#listedRevisions.values());
	}

	/** Creates keys before the load begins, and returns their revision. */
	async fill(puts: readonly { key: string; value: string }[]): Promise<number> {
		const success = puts.map((put) => ({ request_put: put }));
		const revision = this.#revisionOf(await this.#callers[0].call('KV/Txn', { success }, FILL_DEADLINE_MS));
		this.history.initial.push(...puts.map(({ key, value }) => ({ key, revision, checksum: crc32(value) })));
		return revision;
	}

	/** Deletes the key if `value` is null. Returns the new mod revision. The comparison makes a retry safe. */
	write({ key, revision: expected }: { key: string; revision: number }, value: string | null, lease = '0'): Promise<number> {
		const write = { key, expected, checksum: value === null ? null : crc32(value) };
		const request = {
			compare: [{ key, target: TARGET_MOD, mod_revision: expected }],
			success: [value === null ? { request_delete_range: { key } } : { request_put: { key, value, lease } }],
			failure: [{ request_range: { key } }],
		};
		return this.#retry(async (caller) => {
			const floor = this.revision;
			const response = await caller.call('KV/Txn', request, DEADLINE_MS).catch((error) => {
				this.history.unknown.push(write);
				throw error;
			});
			const revision = this.#revisionOf(response);
			if (response.succeeded) {
				this.history.acknowledged.push({ key, expected, checksum: write.checksum, floor, revision });
				return revision;
			}
			const { kvs } = response.responses[0].response_range;
			this.history.reads.push({ key, floor, revision, digest: sumOfDigests(kvs) });
			const actual = Number(kvs[0]?.mod_revision ?? 0);
			assert.notEqual(actual, expected, `a true comparison of ${key} failed at revision ${revision}`);
			return actual;
		});
	}

	get(key: string): Promise<void> {
		return this.#retry((caller) => this.#getFrom(caller, key));
	}

	/** Sends one get to a member, even if it has been failing. If the get succeeds, the member receives requests again. */
	async probe(caller: EtcdCaller, key: string): Promise<void> {
		try {
			await this.#getFrom(caller, key);
			this.#failing.delete(caller);
		} catch (error) {
			this.#onFailure(caller, error);
		}
	}

	/** Lists a folder in pages, all at the revision of the first page. */
	async list(folder: string): Promise<void> {
		const floor = this.revision;
		this.#listedRevisions.set(folder, floor);
		const request = { key: folder, range_end: `${folder.slice(0, -1)}0`, limit: PAGE_KEYS };
		let page = await this.call('KV/Range', request);
		const revision = this.#revisionOf(page);
		let digest = sumOfDigests(page.kvs);
		while (page.more) {
			page = await this.call('KV/Range', { ...request, key: `${page.kvs.at(-1).key}\0`, revision });
			digest += sumOfDigests(page.kvs);
		}
		this.#listedRevisions.delete(folder);
		this.history.reads.push({ key: folder, floor, revision, digest });
	}

	/** Sends a request without recording it. */
	call(method: string, request: object) {
		return this.#retry((caller) => caller.call(method, request, DEADLINE_MS));
	}

	async #getFrom(caller: EtcdCaller, key: string): Promise<void> {
		const floor = this.revision;
		const response = await caller.call('KV/Range', { key }, DEADLINE_MS);
		this.history.reads.push({ key, floor, revision: this.#revisionOf(response), digest: sumOfDigests(response.kvs) });
	}

	async #retry<T>(send: (caller: EtcdCaller) => Promise<T>): Promise<T> {
		for (let attempt = 1; ; attempt++) {
			const healthy = this.#callers.filter((each) => !this.#failing.has(each));
			const candidates = healthy.length > 0 ? healthy : this.#callers;
			const caller = candidates[this.#attempts++ % candidates.length];
			try {
				return await send(caller);
			} catch (error) {
				this.#onFailure(caller, error);
				assert.ok(attempt < ATTEMPTS_MAX, `a request failed ${ATTEMPTS_MAX} times: ${error.message}`);
				await delay(RETRY_MS);
			}
		}
	}

	#onFailure(caller: EtcdCaller, error: unknown): void {
		if (!(error instanceof RpcError)) {
			throw error;
		}
		this.#failing.add(caller);
		if (!STATUSES_OF_FAULTS.includes(error.grpcStatus)) {
			this.unexpectedErrors.add(`status ${error.grpcStatus}: ${error.message}`);
		}
	}

	#revisionOf({ header }): number {
		this.revision = Math.max(this.revision, Number(header.revision));
		return Number(header.revision);
	}
}

function sumOfDigests(kvs): number {
	return kvs.reduce((sum, kv) => sum + digestOf(changeOf(kv)), 0);
}
