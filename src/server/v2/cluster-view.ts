/** Reads the cluster ID and the members for the v2 API, in one read transaction. */
import type { EngineReader, ReadView } from '../../base/engine.ts';
import type { MemberRecord } from '../../state/members/record.ts';
import { clusterId, list } from '../../state/members/table.ts';

export interface ClusterView {
	/** In hex. It is "0" until the initial members are known, as in etcd. */
	readonly clusterId: string;
	readonly members: readonly MemberRecord[];
}

const knownIds = new WeakMap<EngineReader, string>();

export function readCluster(view: ReadView): ClusterView {
	return { clusterId: clusterId(view) ?? '0', members: list(view) };
}

/** Every response has the cluster ID. It is read once, because it never changes after the store has one. */
export function clusterIdOf({ reader }: { readonly reader: EngineReader }): string {
	const id = knownIds.get(reader) ?? reader.read(clusterId);
	if (id !== null) {
		knownIds.set(reader, id);
	}
	return id ?? '0';
}
