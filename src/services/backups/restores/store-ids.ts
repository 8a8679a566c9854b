/**
 * Proves that a running cluster is the one that made the backups at a target. The cluster ID cannot, because it is derived from the peer URLs: a
 * cluster that lost all its data has the same ID, and so has another machine with the same flags.
 *
 * Each member draws a random *store ID*, keeps it beside its store, and adds the store IDs that its leader knows. The IDs therefore survive the
 * replacement of every member, but not the loss of all data. The leader writes them to restores/CLUSTER/stores, which 0.9.0 ignores.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { parseObject } from '../../../base/json.ts';
import { isSystemError, replaceFile, unlessMissing } from '../../../storage/fs/durable-files.ts';
import { heldPath } from '../../../storage/fs/held-directories.ts';
import type { BackupTarget } from '../target.ts';
import { TargetError } from '../targets/error.ts';

/** The stores that the target knows. A restore starts a new history, whose lists are empty. */
export interface KnownStores {
	readonly history: number;
	/** The store IDs of the cluster that makes the backups. Empty until a leader has written them. */
	readonly accepted: readonly string[];
	/**
	 * For each cluster that was behind its backups, a store ID that it drew then. It stays rejected when its revision overtakes them. Its other IDs are
	 * not rejected, because it may be an old copy of data that still exists.
	 */
	readonly rejected: readonly string[];
	/** The highest v2 index of the accepted cluster. The names of the backups have only the v3 revision. */
	readonly v2Index: number;
}

/** The oldest IDs are dropped. Only new members add IDs. */
const IDS_MAX = 256;
const ID = /^[0-9a-f]{16}$/gm;
const ID_BYTES = 8;

/** The store IDs that this member knows. */
export class StoreIds {
	readonly #dataDirectory: string;
	#ids: readonly string[];
	#isSaved = true;

	constructor(dataDirectory: string) {
		this.#dataDirectory = dataDirectory;
		this.#ids = readStoreIds(dataDirectory);
		this.add(this.#ids.length === 0 ? [drawStoreId()] : []);
	}

	get all(): readonly string[] {
		return this.#ids;
	}

	/** A full disk must not end the member, so a failed write is only repeated by the next call. */
	add(ids: readonly string[]): void {
		const merged = mergeStoreIds([ids, this.#ids]);
		this.#isSaved &&= merged.every((id) => this.#ids.includes(id));
		this.#ids = merged;
		try {
			if (!this.#isSaved) {
				replaceFile(fileOf(this.#dataDirectory), Buffer.from(`${merged.join('\n')}\n`));
				this.#isSaved = true;
			}
		} catch (error) {
			if (!isSystemError(error)) {
				throw error;
			}
		}
	}
}

export function drawStoreId(): string {
	return randomBytes(ID_BYTES).toString('hex');
}

export function readStoreIds(dataDirectory: string): readonly string[] {
	return unlessMissing(() => readFileSync(fileOf(dataDirectory), 'utf8'))?.match(ID) ?? [];
}

export function mergeStoreIds(lists: readonly (readonly string[])[]): readonly string[] {
	return [...new Set(lists.flat())].slice(-IDS_MAX);
}

/** `raw` is the backup target without the encryption layer. */
export async function readKnownStores(raw: BackupTarget, clusterId: string, history: number): Promise<KnownStores> {
	// Only the listing proves that the file is absent. A download also gets status 404 from a failing proxy.
	const exists = (await raw.list(`restores/${clusterId}`)).some(({ name }) => name === nameOf(clusterId));
	const known = exists ? (parseObject(await text(raw.get(nameOf(clusterId)))) as KnownStores | null) : null;
	return known?.history === history ? known : noKnownStores(history);
}

export function noKnownStores(history: number): KnownStores {
	return { history, accepted: [], rejected: [], v2Index: 0 };
}

export function writeKnownStores(raw: BackupTarget, clusterId: string, known: KnownStores): Promise<void> {
	return raw.put(nameOf(clusterId), [Buffer.from(`${JSON.stringify(known)}\n`)]);
}

/** `unknown` means that no backup in this history has recorded its store IDs. */
export function standingOf(ids: readonly string[], { accepted, rejected }: KnownStores): 'accepted' | 'unknown' | 'other' | 'rejected' {
	if (ids.some((id) => rejected.includes(id))) {
		return 'rejected';
	}
	if (accepted.length === 0) {
		return 'unknown';
	}
	return ids.some((id) => accepted.includes(id)) ? 'accepted' : 'other';
}

export function pausedError({ location }: BackupTarget): TargetError {
	const fact = `backups are paused, because this cluster's data does not continue the backups in ${location}`;
	const causes = 'the data was lost or rolled back, or another cluster with the same ID uses this target';
	const restore = 'To get the data back, restore it with quorate import latest';
	const accept = 'To keep the present data, and let those backups expire, run quorate backup now --new-history';
	return new TargetError('history', `${fact}: ${causes}. ${restore}. ${accept}`);
}

/** The file is in the store's folder, so that it is copied and deleted with the data. */
function fileOf(dataDirectory: string): string {
	return heldPath(dataDirectory, 'store', 'ids');
}

function nameOf(clusterId: string): string {
	return `restores/${clusterId}/stores`;
}
