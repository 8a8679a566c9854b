/**
 * Implements --only-revisions, which limits a restore to the keys whose last change has one of the given revisions. A missing key has no mod
 * revision, so it passes unless it still existed at the last of them.
 */
import { type Context, EXIT, Failure } from '../command.ts';
import { entriesOf, type Pages } from '../differing-keys.ts';
import { type KeyValue, readKeys, readOldKey } from '../keyspace.ts';
import type { KeyRange } from '../kv/range.ts';
import { textOfError } from '../session.ts';
import { readTarget } from './target.ts';

export class RevisionFilter {
	readonly #context: Context;
	readonly #range: KeyRange;
	readonly #spans: readonly { readonly first: number; readonly last: number }[];
	/** The keys at the last revision, which are read only if a key is missing. */
	#keys: ReturnType<typeof entriesOf> | null = null;
	/** The first of them that is not below the latest missing key, or null if there is none. */
	#next: KeyValue | null = null;

	constructor(context: Context, range: KeyRange) {
		this.#context = context;
		this.#range = range;
		this.#spans = context.flags.texts('only-revisions').map((text) => {
			const [, first, last = first] = /^([1-9]\d*)(?:-(\d+))?$/.exec(text) ?? [];
			if (!(Number(first) <= Number(last))) {
				throw new Failure(EXIT.badArguments, `--only-revisions=${text}: must be revisions or ascending ranges, such as 120-125,130`);
			}
			return { first: Number(first), last: Number(last) };
		});
	}

	/** Must be called in key order. `current` is null if the key is missing. */
	async passes(key: Uint8Array, current: KeyValue | null): Promise<boolean> {
		if (this.#spans.length === 0) {
			return true;
		}
		if (current === null) {
			return !(await this.#existedAtEnd(key));
		}
		const modified = Number(current.mod_revision);
		return this.#spans.some(({ first, last }) => first <= modified && modified <= last);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.#keys?.return(null);
	}

	async #existedAtEnd(key: Uint8Array): Promise<boolean> {
		if (this.#keys === null) {
			this.#keys = entriesOf(await this.#readAtEnd());
			this.#next = (await this.#keys.next()).value;
		}
		while (this.#next?.key && Buffer.compare(this.#next.key, key) < 0) {
			this.#next = (await this.#keys.next()).value;
		}
		return this.#next?.key ? Buffer.compare(this.#next.key, key) === 0 : false;
	}

	async #readAtEnd(): Promise<Pages> {
		const { session } = this.#context;
		const revision = this.#spans.reduce((highest, { last }) => Math.max(highest, last), 0);
		if ((await readOldKey(session, this.#range.key, revision)) !== 'compacted') {
			return readKeys(session, this.#range, { revision, keysOnly: true });
		}
		const point = { kind: 'revision', revision } as const;
		const { pages } = await readTarget(this.#context, this.#range, { point, wantsTimes: false }).catch((error: unknown) => {
			const cause = `revision ${revision} has been compacted, and the backup target could not provide it: ${textOfError(error)}`;
			throw new Failure(EXIT.error, `--only-revisions: ${cause}\nTo recreate all missing keys, also those that were deleted later, omit this flag`);
		});
		return pages;
	}
}
