/**
 * Decides which cluster is the current one if a target has the backups of several. A restore with other peer URLs gives a cluster a new ID, and the
 * new cluster then replaces the old one. A rehearsal of a restore leaves the same record, and differs only in that the old cluster keeps running.
 */
import type { RecordedRestore } from './records.ts';

export interface ClusterBackup {
	readonly name: string;
	readonly clusterId: string;
}

/** Evidence that a cluster was running at a time. */
export interface Sighting {
	readonly clusterId: string;
	/** Unix milliseconds. */
	readonly at: number;
}

export type Succession =
	/** The cluster of this restore has replaced all the others. */
	| { readonly kind: 'replaced'; readonly restore: RecordedRestore }
	/** The cluster `running` did not stop at this restore of another cluster. */
	| { readonly kind: 'concurrent'; readonly restore: RecordedRestore; readonly running: string }
	/** No recorded restores connect all the clusters. */
	| { readonly kind: 'unrelated' };

export function successionOf(backups: readonly ClusterBackup[], restores: readonly RecordedRestore[], sightings: readonly Sighting[]): Succession {
	const clusters = new Set(backups.map(({ clusterId }) => clusterId));
	const restore = restores
		.filter(({ clusterId }) => clusters.has(clusterId))
		.sort((a, b) => a.at - b.at)
		.at(-1);
	if (restore === undefined || restore.others === null) {
		return { kind: 'unrelated' };
	}
	const related = relatedTo(restore.clusterId, restores);
	if ([...clusters].some((cluster) => !related.has(cluster))) {
		return { kind: 'unrelated' };
	}
	const earlier = new Set(restore.others);
	const later = [...backups.filter(({ name }) => !earlier.has(name)), ...sightings.filter(({ at }) => at > restore.writtenAt)];
	const running = later.find(({ clusterId }) => clusterId !== restore.clusterId && clusters.has(clusterId));
	return running === undefined ? { kind: 'replaced', restore } : { kind: 'concurrent', restore, running: running.clusterId };
}

/** Returns the cluster, and all clusters that restores connect with it in either direction. */
function relatedTo(cluster: string, restores: readonly RecordedRestore[]): ReadonlySet<string> {
	const links = restores.flatMap(({ clusterId, origin = '' }) => (origin === '' ? [] : [[clusterId, origin]]));
	const related = new Set([cluster]);
	// The iterator of a set also visits the items that are added meanwhile.
	for (const each of related) {
		for (const linked of links.filter((link) => link.includes(each)).flat()) {
			related.add(linked);
		}
	}
	return related;
}
