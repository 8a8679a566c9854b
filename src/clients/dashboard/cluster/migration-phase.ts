/** What a migration from etcd means for the views. */
import type { MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';

/** True while etcd, and not this cluster, executes the writes. */
export function isBeforeCutover({ state }: MemberRow): boolean {
	return state?.migration != null && state.migration.phase !== 'switched';
}
