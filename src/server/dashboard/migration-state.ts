/** Builds the dashboard's summary of a migration from etcd. */
import type { MigrationState } from '../../protocol/interfaces/dashboard-state.ts';
import { blockersOf, type Migration } from '../../state/migration/record.ts';

interface Inputs {
	/** The member's metric lines, which omit zero samples. */
	readonly metrics: readonly string[];
	readonly isLeader: boolean;
	readonly now: number;
}

const LAG_PREFIX = 'quorate_migration_lag_revisions ';

/** Returns null unless a migration exists and is not done. */
export function migrationStateOf(migration: Migration | null, { metrics, isLeader, now }: Inputs): MigrationState | null {
	if (migration === null || migration.phase === 'done') {
		return null;
	}
	const { equalRevision, equalSince } = migration.report;
	// An absent sample means a lag of zero only while this member is following etcd.
	const isMeasured = isLeader && migration.phase === 'following' && migration.problem === '';
	const lag = Number(metrics.find((line) => line.startsWith(LAG_PREFIX))?.slice(LAG_PREFIX.length) ?? 0);
	return {
		phase: migration.phase,
		lag: isMeasured ? lag : null,
		equalRevision,
		equalMs: equalSince === 0 ? null : Math.max(0, now - equalSince),
		blockers: blockersOf(migration),
	};
}
