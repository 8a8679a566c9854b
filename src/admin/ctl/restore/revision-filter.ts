/**
 * Implements --only-revisions, which limits a restore to the keys whose last change has one of the given revisions. A missing key has no mod
 * revision, so it passes if it existed before the first of them, and not at the last.
 */
import { type Context, EXIT, Failure } from '../command.ts';
import { entriesOf, type Pages } from '../differing-keys.ts';
import { type KeyValue, readKeys, readOldKey } from '../keyspace.ts';
import type { KeyRange } from '../kv/range.ts';
import { textOfError } from '../session.ts';
import { readTarget } from './target.ts';

export class RevisionFilter {
	readonly #spans: readonly { readonly first: number; readonly last: number }[];
	/** Null if that is the state that is being restored, which has every missing key. */
	readonly #before: PastKeys | null;
	readonly #atEnd: PastKeys;

	constructor(context: Context, range: KeyRange) {
		this.#spans = context.flags.texts('only-revisions').map((text) => {
			const [, first, last = first] = /^([1-9]\d*)(?:-(\d+))?$/.exec(text) ?? [];
			if (!(Number(first) <= Number(last))) {
				throw new Failure(EXIT.badArguments, `--only-revisions=${text}: must be revisions or ascending ranges, such as 120-125,130`);
			}
			return { first: Number(first), last: Number(last) };
		});
		const before = this.#spans.reduce((lowest, { first }) => Math.min(lowest, first), Number.POSITIVE_INFINITY) - 1;
		const end = this.#spans.reduce((highest, { last }) => Math.max(highest, last), 0);
		const isRestored = before === 0 || before === Number(context.flags.text('at-revision'));
		this.#before = isRestored ? null : new PastKeys(context, range, before);
		this.#atEnd = new PastKeys(context, range, end);
	}

	/** Must be called in key order. `current` is null if the key is missing. */
	async passes(key: Uint8Array, current: KeyValue | null): Promise<boolean> {
		if (this.#spans.length === 0) {
			return true;
		}
		if (current === null) {
			return !(await this.#atEnd.has(key)) && (this.#before === null || (await this.#before.has(key)));
		}
		const modified = Number(current.mod_revision);
		return this.#spans.some(({ first, last }) => first <= modified && modified <= last);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await Promise.all([this.#before?.close(), this.#atEnd.close()]);
	}
}

/** The keys at one revision, from the store's history or the backup target. They are read only as far as they are needed. */
class PastKeys {
	readonly #context: Context;
	readonly #range: KeyRange;
	readonly #revision: number;
	#keys: ReturnType<typeof entriesOf> | null = null;
	/** The first key that is not below the last one that was asked for, or null if there is none. */
	#next: KeyValue | null = null;

	constructor(context: Context, range: KeyRange, revision: number) {
		this.#context = context;
		this.#range = range;
		this.#revision = revision;
	}

	async close(): Promise<void> {
		await this.#keys?.return(null);
	}

	/** Must be called in key order. */
	async has(key: Uint8Array): Promise<boolean> {
		if (this.#keys === null) {
			this.#keys = entriesOf(await this.#read());
			this.#next = (await this.#keys.next()).value;
		}
		while (this.#next?.key && Buffer.compare(this.#next.key, key) < 0) {
			this.#next = (await this.#keys.next()).value;
		}
		return this.#next?.key ? Buffer.compare(this.#next.key, key) === 0 : false;
	}

	async #read(): Promise<Pages> {
		const { session } = this.#context;
		const revision = this.#revision;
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
