/**
 * Feature gates: the replicated commands that older releases cannot apply, each with the protocol version that it requires. A listed command is
 * proposed only if the cluster version is at least that version. To gate a new command, add a row to FEATURES (docs/internals/development.md).
 */
import type { ReadView } from '../../base/engine.ts';
import { releaseOf } from '../../base/version.ts';
import { type ClusterVersions, clusterVersions, type MemberVersion } from '../../state/members/versions.ts';
import { isWritable, needsSource, readMigration } from '../../state/migration/record.ts';
import { listTenants } from '../../state/tenants/tenant-tree.ts';
import { COMMAND_KIND, type CommandKind } from '../command.ts';

export interface Feature {
	/** The name used in error messages. */
	readonly name: string;
	readonly version: number;
	/** Returns a description of the stored data that blocks a downgrade below `version`, with advice on removing it. Null if there is no such data. */
	readonly stored: (view: ReadView) => string | null;
}

export const FEATURES: ReadonlyMap<CommandKind, Feature> = new Map<CommandKind, Feature>([
	[
		COMMAND_KIND.tenant,
		{
			name: 'changing tenants',
			version: 2,
			stored: (view) => (listTenants(view).length === 0 ? null : 'there are tenants: remove them with quorate ctl tenant remove'),
		},
	],
	[
		COMMAND_KIND.migration_start,
		{
			name: 'a migration from etcd',
			version: 5,
			stored: (view) => {
				const migration = readMigration(view);
				return isWritable(migration) && !needsSource(migration) ? null : 'a migration from etcd is not done: see quorate migrate status';
			},
		},
	],
]);

/** Returns why the cluster cannot accept this command yet, naming the members that are too old. Returns null if it can. */
export function refusalOf(view: ReadView, kind: CommandKind, features = FEATURES): string | null {
	const feature = features.get(kind);
	if (feature === undefined) {
		return null;
	}
	const versions = clusterVersions(view);
	if (versions.cluster >= feature.version) {
		return null;
	}
	return `${feature.name} needs ${releaseOf(feature.version)} or later on every member: ${reasonsOf(versions, feature.version).join('; ')}`;
}

/** Describes the stored data that members of the `target` protocol version would not understand. */
export function obstaclesTo(view: ReadView, target: number, features = FEATURES): readonly string[] {
	return [...features.values()].flatMap(({ version, stored }) => (version > target ? (stored(view) ?? []) : []));
}

/** A member that has never started has no name, and is described by its ID and peer URLs. */
export function describeMember({ id, name, peerUrls, version }: MemberVersion): string {
	const title = name === '' ? `member ${id} (${peerUrls.join(',')})` : name;
	return version === null ? `${title} has not reported its version` : `${title} runs ${releaseOf(version)}`;
}

function reasonsOf({ members, downgradeTarget }: ClusterVersions, needed: number): readonly string[] {
	const tooOld = members.filter(({ version }) => version === null || version < needed).map(describeMember);
	const isDowngrading = downgradeTarget !== null && downgradeTarget < needed;
	return isDowngrading ? [...tooOld, `a downgrade to ${releaseOf(downgradeTarget)} is enabled`] : tooOld;
}
