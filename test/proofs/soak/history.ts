/**
 * The history of a soak test, and its checker. Revisions give the order of all operations, so one replay checks a million of them for
 * linearizability without a search. Values are recorded as checksums.
 */
import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';

export interface Change {
	readonly key: string;
	readonly revision: number;
	/** Null for a deletion. */
	readonly checksum: number | null;
}

/** A put or a deletion that applies only if the key's mod revision is `expected`. */
export interface Write {
	readonly key: string;
	readonly expected: number;
	readonly checksum: number | null;
}

interface Completed {
	/** The highest revision of any response that had arrived when the request was sent. */
	readonly floor: number;
	readonly revision: number;
}

export interface Read extends Completed {
	/** A key, or a folder: a prefix that ends with a slash. */
	readonly key: string;
	/** The sum of the digests of the returned keys. */
	readonly digest: number;
}

export interface History {
	/** The keys that existed before the load. */
	readonly initial: Change[];
	/** The events of a watcher of all keys. */
	readonly changes: Change[];
	readonly acknowledged: (Write & Completed)[];
	/** The writes that may or may not have been applied. */
	readonly unknown: Write[];
	readonly reads: Read[];
}

/** The keys with this prefix have leases, so they are deleted without a request. */
export const LEASED_PREFIX = '/registry/events/';

export function digestOf({ key, revision, checksum }: Change): number {
	return crc32(`${key} ${revision} ${checksum}`);
}

export function folderOf(key: string): string {
	return key.slice(0, key.lastIndexOf('/') + 1);
}

class Model {
	revision = 0;
	readonly #modRevisions = new Map<string, number>();
	/** Of each key and each folder. */
	readonly #digests = new Map<string, number>();

	modRevision(key: string): number {
		return this.#modRevisions.get(key) ?? 0;
	}

	digest(key: string): number {
		return this.#digests.get(key) ?? 0;
	}

	apply(change: Change): void {
		const { key, revision, checksum } = change;
		const digest = checksum === null ? 0 : digestOf(change);
		this.#digests.set(folderOf(key), this.digest(folderOf(key)) - this.digest(key) + digest);
		this.#digests.set(key, digest);
		this.#modRevisions.set(key, checksum === null ? 0 : revision);
		this.revision = Math.max(this.revision, revision);
	}
}

/** Throws at the first violation. */
export function checkHistory(history: History): void {
	checkRealTime(history);
	const identify = ({ key, expected, checksum }: Write): string => `${key} ${expected} ${checksum}`;
	const unknown = new Set(history.unknown.map(identify));
	const unseen = new Map(history.acknowledged.map((write) => [write.revision, write]));
	assert.equal(unseen.size, history.acknowledged.length, 'two writes were acknowledged with the same revision');
	const reads = Map.groupBy(history.reads, ({ revision }) => revision);
	const model = new Model();
	const checkReads = (): void => {
		for (const { key, digest } of reads.get(model.revision) ?? []) {
			assert.equal(digest, model.digest(key), `a read of ${key} differs from the state at revision ${model.revision}`);
		}
		reads.delete(model.revision);
	};
	for (const change of history.initial) {
		model.apply(change);
	}
	for (const change of history.changes) {
		const { key, revision, checksum } = change;
		if (revision !== model.revision) {
			assert.equal(revision, model.revision + 1, `the watcher received revision ${revision} after ${model.revision}`);
			checkReads();
		}
		const expected = model.modRevision(key);
		const applied = identify({ key, expected, checksum });
		const write = unseen.get(revision);
		if (write === undefined) {
			const isExpiry = checksum === null && expected > 0 && key.startsWith(LEASED_PREFIX);
			assert.ok(isExpiry || unknown.has(applied), `no client requested the change of ${key} at revision ${revision}`);
		} else {
			assert.equal(applied, identify(write), `revision ${revision} is not the acknowledged write of ${write.key}`);
			unseen.delete(revision);
		}
		model.apply(change);
	}
	checkReads();
	assert.equal(unseen.size, 0, `the acknowledged write of revision ${unseen.keys().next().value} is lost`);
	assert.equal(reads.size, 0, `a read returned revision ${reads.keys().next().value}, which the watcher did not receive`);
}

function checkRealTime({ acknowledged, reads }: History): void {
	for (const { key, floor, revision } of acknowledged) {
		assert.ok(revision > floor, `a write of ${key} got revision ${revision}, although ${floor} existed before it was sent`);
	}
	for (const { key, floor, revision } of reads) {
		assert.ok(revision >= floor, `a stale read of ${key} returned revision ${revision}, although ${floor} existed before it was sent`);
	}
}
