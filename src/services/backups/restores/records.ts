/**
 * Records each restore of a cluster as an unencrypted file at its backup target. In restores/CLUSTER/20261224T031500123Z-r1233-1798081204000-
 * w1798082160000, the parts are the time of the restore, the restored revision, the Unix time of that revision (omitted if unknown), and the Unix
 * time at which the file was written. The file's second line is JSON that lists what the target held before the restore, because dates from a wrong
 * clock cannot show that.
 *
 * The record of a forced cluster ends in -forced. It applies only to restores from the log archive. A member may be
 * forced after it has lost data, so that record must not affect which backups are kept, or which is the latest.
 */
import { text } from 'node:stream/consumers';
import { parseStamp, stamp } from '../archive-names.ts';
import { isInFuture } from '../clock.ts';
import type { BackupTarget } from '../target.ts';
import { lastRestoreAt, type Restore, type Stored } from './lineage.ts';
import type { RestoreMarker } from './marker.ts';

export interface RecordedRestore extends Restore {
	readonly clusterId: string;
	readonly writtenAt: number;
	readonly isForced: boolean;
	/** The `importedAt` of the members' markers. Here it only identifies a marker. */
	readonly imports: readonly number[];
}

interface Content {
	readonly imports: readonly number[];
	readonly source: string;
	readonly earlier: readonly (readonly [name: string, last: number])[];
}

const FOLDER = 'restores';
const NAME = /^restores\/([0-9a-f]{1,16})\/(\d{8}T\d{9}Z)-r(\d{1,16})(?:-(\d{1,15}))?-w(\d{1,15})(-forced)?$/;

/** Like readRestoresAndForced, without the forced clusters. */
export async function readRestores(raw: BackupTarget, clusterId?: string): Promise<readonly RecordedRestore[]> {
	return (await readRestoresAndForced(raw, clusterId)).filter(({ isForced }) => !isForced);
}

/** `raw` is the backup target without the encryption layer. If `clusterId` is omitted, returns the restores of all clusters. */
export async function readRestoresAndForced(raw: BackupTarget, clusterId?: string): Promise<readonly RecordedRestore[]> {
	const restores: RecordedRestore[] = [];
	for (const { name } of await raw.list(clusterId === undefined ? FOLDER : `${FOLDER}/${clusterId}`)) {
		const [, cluster = '', time = '', revision, stateAt, writtenAt, suffix] = NAME.exec(name) ?? [];
		const at = parseStamp(time);
		if (at !== null) {
			const point = { revision: Number(revision), stateAt: stateAt === undefined ? null : Number(stateAt), isForced: suffix !== undefined };
			restores.push({ clusterId: cluster, at, ...point, writtenAt: Number(writtenAt), ...parseContent(await text(raw.get(name))) });
		}
	}
	return restores;
}

function parseContent(content: string): Pick<RecordedRestore, 'imports' | 'source' | 'earlier'> {
	try {
		const { imports, source, earlier } = JSON.parse(content.split('\n')[1] ?? '') as Content;
		return { imports: [...imports], source, earlier: new Map(earlier) };
	} catch {
		return { imports: [] };
	}
}

export interface Recording {
	readonly clusterId: string;
	/** The markers (marker.ts) of the members that responded. */
	readonly markers: readonly RestoreMarker[];
	/** The cluster's backups at the target. */
	readonly backups: readonly Stored[];
	readonly now: number;
	/** True if the marker is that of a forced cluster. */
	readonly isForced?: boolean;
}

/**
 * True if a record lists one of the markers. A member may also be imported after the record was written. A record of the same revision matches its
 * marker if the record or a backup is dated after the import, because that shows that the cluster kept running.
 */
export function isRecorded(restores: readonly RecordedRestore[], { markers, backups, now }: Recording): boolean {
	const matches = ({ importedAt, revision }: RestoreMarker, restore: RecordedRestore): boolean => {
		const dates = [restore.writtenAt, ...backups.map(({ at }) => at)];
		const credible = restore.earlier === undefined ? [restore.at, ...dates] : dates.filter((at) => !isInFuture(at, now));
		return restore.imports.includes(importedAt) || (restore.revision === revision && credible.some((at) => at >= importedAt));
	};
	return markers.length === 0 || markers.some((marker) => restores.some((restore) => matches(marker, restore)));
}

/** `chains` has the last index of each chain of the log archive. */
export async function recordRestore(
	raw: BackupTarget,
	{ clusterId, markers, backups, now, isForced = false }: Recording,
	chains: ReadonlyMap<string, number>,
): Promise<void> {
	// Use the earliest import, because some members may have been imported after the restored cluster started.
	const { importedAt, revision, stateAt, source = '' } = markers.reduce((a, b) => (b.importedAt < a.importedAt ? b : a));
	// Restores are ordered by this time, and a record without a second line is also compared with the dates of backups.
	const previous = lastRestoreAt(await readRestoresAndForced(raw));
	const at = backups.reduce((latest, backup) => Math.max(latest, backup.at + 1), Math.max(importedAt, previous + 1));
	const earlier = [...backups.map(({ name }) => [name, 0] as const), ...chains];
	const content: Content = { imports: markers.map((marker) => marker.importedAt), source, earlier };
	const note = isForced
		? `One member was made the only member. It reuses the revisions after ${revision}.`
		: `The cluster was restored to revision ${revision}. Backups between that state and this file belong to an abandoned history.`;
	const name = `${FOLDER}/${clusterId}/${stamp(at)}-r${revision}${stateAt === null ? '' : `-${stateAt}`}-w${now}${isForced ? '-forced' : ''}`;
	await raw.put(name, [Buffer.from(`${note}\n${JSON.stringify(content)}\n`)]);
}
