/** The alert about a migration from etcd that has stopped following it. Until the cutover, clients depend on etcd, so healthy members are not enough. */
import type { Alert, MemberState } from '../../protocol/interfaces/dashboard-state.ts';

export function migrationAlerts(leader: MemberState | undefined): readonly Alert[] {
	const migration = leader?.migration;
	const hasEnded = migration?.phase === 'failed' || migration?.phase === 'aborted';
	// The leader reports no lag while following is interrupted.
	if (migration == null || !(hasEnded || (migration.phase === 'following' && migration.lag === null))) {
		return [];
	}
	const effect = hasEnded ? 'This cluster serves no keys' : 'Requests to this cluster may fail until it follows etcd again';
	return [
		{
			name: 'migrationInterrupted',
			severity: 'warning',
			member: '',
			what: 'The migration from etcd has stopped',
			cause: `${effect}, because ${migration.blockers[0]}.`,
			remedy: `${hasEnded ? 'keep the clients on etcd' : 'check etcd and the network to it'}, and run quorate migrate status`,
		},
	];
}
