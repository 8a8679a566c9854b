/**
 * Batches the source's changes into groups, each written as one transaction. A group holds whole revisions, so readers of the destination see only
 * states that existed in the source. A revision is split only if it exceeds the transaction limits.
 */
import type { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';

export type Operation = pb.RequestOp.$Properties;

export interface Change {
	readonly revision: number;
	/** The change's index within its revision, starting at 1. */
	readonly number: number;
	readonly key: Uint8Array;
	readonly operation: Operation;
	readonly bytes: number;
	/** True for a key that stores a mirror's progress (position.ts). Its changes are numbered like any other, but are not copied. */
	readonly isPositionKey: boolean;
}

/** A mirror's progress. It has copied all revisions before `revision`, plus the first `changes` changes of `revision` (all of them if null). */
export interface Reached {
	readonly revision: number;
	readonly changes: number | null;
}

export interface Group {
	readonly changes: readonly Change[];
	readonly reached: Reached;
}

export interface GroupLimits {
	readonly changes: number;
	readonly bytes: number;
}

/** The maximum bytes per transaction, chosen to stay below the default request limit of 1.5 MiB. A larger single change is sent on its own. */
export const TRANSACTION_BYTES = 2 ** 20;

export function isReached({ revision, number }: Pick<Change, 'revision' | 'number'>, reached: Reached): boolean {
	return revision < reached.revision || (revision === reached.revision && (reached.changes === null || number <= reached.changes));
}

/** `isOpen` is true if more changes may follow for the last revision. That revision is held back in `rest`, unless it already exceeds the limits. */
export function groupChanges(
	changes: readonly Change[],
	isOpen: boolean,
	limits: GroupLimits,
): { readonly groups: readonly Group[]; readonly rest: readonly Change[] } {
	const groups: Group[] = [];
	const builder = new GroupBuilder(limits);
	for (let at = 0; at < changes.length;) {
		const run = runFrom(changes, at);
		at += run.length;
		const isComplete = at < changes.length || !isOpen;
		if (!isComplete && new GroupBuilder(limits).fits(run)) {
			groups.push(...builder.end(null));
			return { groups, rest: run };
		}
		if (!builder.fits(run)) {
			groups.push(...builder.end(null));
		}
		for (const change of run) {
			// This happens only if a single revision exceeds the limits.
			if (!builder.fits([change])) {
				groups.push(...builder.end(change.number - 1));
			}
			builder.add(change);
		}
		if (!isComplete) {
			groups.push(...builder.end(run.at(-1)?.number ?? null));
		}
	}
	groups.push(...builder.end(null));
	return { groups, rest: [] };
}

/** Returns the consecutive changes, starting at `at`, that belong to one revision. */
function runFrom(changes: readonly Change[], at: number): readonly Change[] {
	let end = at + 1;
	while (end < changes.length && changes[end]?.revision === changes[at]?.revision) {
		end += 1;
	}
	return changes.slice(at, end);
}

/** Accumulates the changes of one transaction. */
class GroupBuilder {
	readonly #limits: GroupLimits;
	#changes: Change[] = [];
	#keys = new Set<string>();
	#bytes = 0;

	constructor(limits: GroupLimits) {
		this.#limits = limits;
	}

	/** True if adding `more` stays within the limits and writes no key twice. An empty group accepts a single change of any size. */
	fits(more: readonly Change[]): boolean {
		const count = this.#changes.length + more.length;
		const bytes = more.reduce((sum, change) => sum + change.bytes, this.#bytes);
		const names = more.map(nameOf);
		const isNew = new Set(names).size === more.length && !names.some((name) => this.#keys.has(name));
		return count <= 1 || (count <= this.#limits.changes && bytes <= this.#limits.bytes && isNew);
	}

	add(change: Change): void {
		this.#changes.push(change);
		this.#keys.add(nameOf(change));
		this.#bytes += change.bytes;
	}

	/** Ends the group and returns it, if it is not empty. `number` is the index of the last change copied from a split revision, or else null. */
	end(number: number | null): readonly Group[] {
		const changes = this.#changes;
		const last = changes.at(-1);
		this.#changes = [];
		this.#keys = new Set();
		this.#bytes = 0;
		return last === undefined ? [] : [{ changes, reached: { revision: last.revision, changes: number } }];
	}
}

function nameOf({ key }: Change): string {
	return Buffer.from(key).toString('latin1');
}
