/**
 * A digest of every key that etcd has, according to its snapshot and its watch. The copy is compared with these, so that etcd need not hash or list
 * anything. A digest covers the value, the version and the lease. It also covers the revisions, unless the key was written after the snapshot:
 * concurrent writes can get other revisions in the copy.
 */
import { createHash } from 'node:crypto';
import type { KeyValue } from '../../state/mvcc/stored-key-value.ts';
import { type Change, nameOf } from './change.ts';
import { LargestRequest } from './largest-request.ts';

export interface Difference {
	readonly key: string;
	readonly kind: 'missing' | 'unexpected' | 'different';
}

export interface Comparison {
	readonly keys: number;
	readonly differences: number;
	readonly examples: readonly Difference[];
}

/** Keeps the digests within Node's default heap limit. */
const KEYS_MAX = 10_000_000;
const DIGEST_BYTES = 6;
const EXAMPLES_MAX = 3;

export class ExpectedKeys {
	readonly largestRequest = new LargestRequest();
	/** Until this is set, all changes belong to the snapshot. */
	snapshotRevision = Number.POSITIVE_INFINITY;
	readonly #digests = new Map<string, number>();

	get size(): number {
		return this.#digests.size;
	}

	/** Must be called in the order of the revisions. */
	apply(change: Change): void {
		this.largestRequest.note(change);
		if (change.isDeletion) {
			this.#digests.delete(nameOf(change.key));
		} else if (this.#digests.set(nameOf(change.key), this.#digestOf(change)).size > KEYS_MAX) {
			throw new Error(`etcd has more than ${KEYS_MAX.toLocaleString('en')} keys, which is the limit of a trial`);
		}
	}

	/** Consumes the digests, so it may be called only once. */
	async compare(pages: AsyncIterable<readonly KeyValue[]>, progress: (keys: number) => void): Promise<Comparison> {
		const keys = this.size;
		const examples: Difference[] = [];
		let differences = 0;
		const note = (name: string, kind: Difference['kind']): void => {
			if (differences++ < EXAMPLES_MAX) {
				examples.push({ key: Buffer.from(name, 'latin1').toString(), kind });
			}
		};
		for await (const page of pages) {
			for (const kv of page) {
				const name = nameOf(kv.key);
				const digest = this.#digests.get(name);
				this.#digests.delete(name);
				if (digest !== this.#digestOf(kv)) {
					note(name, digest === undefined ? 'unexpected' : 'different');
				}
			}
			progress(keys - this.size);
		}
		for (const name of this.#digests.keys()) {
			note(name, 'missing');
		}
		return { keys, differences, examples };
	}

	#digestOf({ value, version, lease, createRevision, modRevision }: KeyValue): number {
		const revisions = [createRevision, modRevision].map((revision) => (revision <= this.snapshotRevision ? revision : 'later'));
		return createHash('sha256').update(`${version},${lease},${revisions};`).update(value).digest().readUIntBE(0, DIGEST_BYTES);
	}
}
