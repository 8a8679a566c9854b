/** Lists the backups at a target in the order of the states that they hold: by history and revision, whatever their dates. */
import { byState, historyOf, isAbandoned, lineageOf } from '../restores/lineage.ts';
import type { RecordedRestore } from '../restores/records.ts';
import type { BackupTarget } from '../target.ts';
import { isEncryptedName, unencryptedName } from '../targets/encryption.ts';
import { TargetError } from '../targets/error.ts';
import { readName } from './backup-name.ts';

export interface ListedBackup {
	readonly name: string;
	/** Size as stored at the target. */
	readonly bytes: number;
	readonly at: number;
	readonly revision: number;
	readonly clusterId: string;
	readonly isEncrypted: boolean;
	/** True if a restore rolled back writes that this backup contains. */
	readonly isAbandoned: boolean;
	/** The backup's history: the time of the last restore before the backup, or 0 if there was none. */
	readonly restoredAt: number;
}

/** Returns the backups in `folder`, oldest first within each cluster. `raw` is the target without the encryption layer. */
export async function readBackups(raw: BackupTarget, folder: string, restores: readonly RecordedRestore[]): Promise<readonly ListedBackup[]> {
	const backups = (await raw.list(folder)).flatMap(({ name, bytes }) => {
		const read = readName(unencryptedName(name));
		return read === null
			? []
			: [{ name, bytes, at: read.at, revision: read.revision, clusterId: read.clusterId, isEncrypted: isEncryptedName(name) }];
	});
	return [...new Set(backups.map(({ clusterId }) => clusterId))].flatMap((cluster) => {
		const own = restores.filter(({ clusterId }) => clusterId === cluster);
		const lineage = lineageOf(own);
		return backups
			.filter(({ clusterId }) => clusterId === cluster)
			.map((backup) => ({ ...backup, restoredAt: historyOf({ name: unencryptedName(backup.name), at: backup.at }, own) }))
			.map((backup) => ({ ...backup, isAbandoned: isAbandoned(backup, lineage) }))
			.sort(byState);
	});
}

/** A member that lacks the cluster's key must not write the data to the target in plaintext. `backups` are those of one cluster, oldest first. */
export function missingKeyError(backups: readonly ListedBackup[], keyFile: string): TargetError | null {
	const newest = backups.at(-1);
	if (keyFile !== '' || newest?.isEncrypted !== true) {
		return null;
	}
	const remedy = 'set it as on the other members, or use another --backup-target for unencrypted backups';
	return new TargetError('settings', `the newest backup, ${newest.name}, is encrypted, but this member has no --backup-key-file: ${remedy}`);
}

export interface Dated {
	readonly name: string;
	readonly at: number;
}

/** Returns the backup with the latest date. It is the newest backup only if all clocks were right. */
export function lastDatedOf(backups: readonly Dated[]): Dated | null {
	return backups.reduce<Dated | null>((last, { name, at }) => (last === null || at >= last.at ? { name, at } : last), null);
}
