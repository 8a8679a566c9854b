/**
 * Decides whether a cluster may add backups to its target, and so expire the older ones. It may if its data continues the backups there, or if an
 * operator has started a new history: with an import, by forcing a member, or with `backup now --new-history`. Anything else may be a loss of data.
 */
import { FOLDER, lastIndexesOf, parseName } from '../archive-names.ts';
import type { FindNewestJob } from '../run.ts';
import type { BackupTarget } from '../target.ts';
import { unencryptedName } from '../targets/encryption.ts';
import type { TargetError } from '../targets/error.ts';
import { folderOf } from '../work/backup-name.ts';
import { type ListedBackup, missingKeyError, readBackups } from '../work/listing.ts';
import { lastRestoreAt } from './lineage.ts';
import type { RestoreMarker } from './marker.ts';
import { isRecorded, type RecordedRestore, type Recording, readRestores, readRestoresAndForced, recordRestore } from './records.ts';
import { type KnownStores, mergeStoreIds, noKnownStores, pausedError, readKnownStores, standingOf, writeKnownStores } from './store-ids.ts';

/** What the target holds for one cluster. The names of the backups lack the suffix of encrypted files. */
export interface TargetContent {
	readonly restores: readonly RecordedRestore[];
	readonly backups: readonly ListedBackup[];
}

/** Records the restore that the job shows, if any, and returns true if there was one. Throws if backups must pause. */
export async function checkHistory(raw: BackupTarget, job: FindNewestJob, { restores, backups }: TargetContent): Promise<boolean> {
	const { clusterId, markers, storeIds, revision, v2Index } = job;
	const history = lastRestoreAt(restores);
	// Without backups there is nothing to protect.
	const known = backups.length === 0 ? noKnownStores(history) : await readKnownStores(raw, clusterId, history);
	const standing = standingOf(storeIds, known);
	const recording = { clusterId, backups, now: Date.now(), markers };
	// isRecorded also compares dates, so it can mistake a second import of the same revision for a late member of the first.
	const isListed = ({ importedAt }: RestoreMarker): boolean => restores.some(({ imports }) => imports.includes(importedAt));
	const isImported = !isRecorded(restores, recording) || (standing === 'other' && markers.length > 0 && !markers.some(isListed));
	const forced = await unrecordedForced(raw, job, recording);
	const isBehind = known.v2Index > v2Index || backups.some((backup) => backup.restoredAt === history && backup.revision > revision);
	const isForeign = standing === 'other' || standing === 'rejected';
	const isRolledBack = !isImported && (isForeign || isBehind);
	const isExplained = standing === 'accepted' && forced.length > 0;
	if (isRolledBack && !isExplained && !job.startsHistory) {
		if (!isForeign && job.isSecondCheck) {
			await writeKnownStores(raw, clusterId, { ...known, rejected: mergeStoreIds([known.rejected, [job.freshId]]) });
		}
		throw pausedError(raw);
	}
	if (isImported) {
		await record(raw, recording);
	}
	for (const marker of forced) {
		// The date is needed only if the member's data predates a restore. Otherwise, it would abandon the later chains of an idle cluster.
		const stateAt = (marker.stateAt ?? 0) < lastRestoreAt(await readRestoresAndForced(raw, clusterId)) ? marker.stateAt : null;
		await record(raw, { ...recording, markers: [{ ...marker, stateAt }], isForced: true });
	}
	if (isRolledBack) {
		// It is unknown what an operator's new history shares with the old one, so revision 0 abandons every earlier backup.
		await record(raw, { ...recording, markers: [{ importedAt: recording.now, revision: isExplained ? revision : 0, stateAt: null }] });
	}
	const isNewHistory = isImported || isRolledBack;
	await accept(raw, job, isNewHistory ? noKnownStores(lastRestoreAt(await readRestores(raw, clusterId))) : known);
	return isNewHistory;
}

/** No store ID is accepted while a member of 0.9.0 runs. It cannot learn the IDs, so it would look foreign if it led after its upgrade. */
async function accept(raw: BackupTarget, { clusterId, storeIds, v2Index, isMixed }: FindNewestJob, known: KnownStores): Promise<void> {
	const accepted = isMixed ? known.accepted : storeIds;
	if (v2Index !== known.v2Index || accepted.some((id) => !known.accepted.includes(id))) {
		await writeKnownStores(raw, clusterId, { ...known, accepted, v2Index });
	}
}

/** Returns the reason why a member must not write to the log archive, or null. Changes nothing. */
export async function findRefusal(
	raw: BackupTarget,
	{ clusterId, storeIds, keyFile }: { readonly clusterId: string; readonly storeIds: readonly string[]; readonly keyFile: string },
): Promise<TargetError | null> {
	const restores = await readRestores(raw, clusterId);
	const backups = await readBackups(raw, folderOf(clusterId), restores);
	const standing = standingOf(storeIds, await readKnownStores(raw, clusterId, lastRestoreAt(restores)));
	const isPaused = backups.length > 0 && (standing === 'other' || standing === 'rejected');
	return missingKeyError(backups, keyFile) ?? (isPaused ? pausedError(raw) : null);
}

async function unrecordedForced(raw: BackupTarget, { clusterId, forced }: FindNewestJob, recording: Recording): Promise<readonly RestoreMarker[]> {
	const recorded = forced.length === 0 ? [] : await readRestoresAndForced(raw, clusterId);
	return forced.filter((marker) => !isRecorded(recorded, { ...recording, markers: [marker] }));
}

async function record(raw: BackupTarget, recording: Recording): Promise<void> {
	const archived = (await raw.list(FOLDER)).flatMap(({ name }) => parseName(unencryptedName(name)) ?? []);
	await recordRestore(raw, recording, lastIndexesOf(archived));
}
