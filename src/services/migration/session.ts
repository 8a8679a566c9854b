/**
 * One session of the driver. It begins with a `claim` step, which makes it the only driver of the migration, and ends at the first error. It uses
 * one member of the source, except while that member computes a hash (detour.ts).
 */
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { PeerHash } from '../../protocol/messages.ts';
import type { Migration, Report } from '../../state/migration/record.ts';
import type { DriverStep } from '../../state/migration/steps.ts';
import type { LocalStore } from './local-store.ts';
import type { OtherMembers } from './other-members.ts';
import type { SourceClient } from './source.ts';

/** What the driver needs from its member. */
export interface MemberPorts {
	readonly local: LocalStore;
	readonly logger: Logger;
	/** For the source's snapshot. */
	readonly directory: string;
	/** Returns the hashes of the other members at a revision. A hash is null if its member did not respond. */
	readonly peerHashes: (revision: number) => Promise<readonly { readonly name: string; readonly hash: PeerHash | null }[]>;
	/** The time that any member may take for a hash. */
	readonly hashMilliseconds: number;
	/** Describes what would keep this cluster from accepting writes, such as an exceeded quota. */
	readonly obstacles: () => readonly string[];
	/** True if nothing may be added to the disk. */
	readonly isDiskShort: () => boolean;
}

export interface Session extends MemberPorts {
	/** A single member, so that a call sees everything that an earlier linearizable read has seen. */
	readonly source: SourceClient;
	/** For comparisons. */
	readonly others: OtherMembers;
	/** Aborts when the session ends. */
	readonly signal: AbortSignal;
	readonly migration: () => Migration;
	/** Proposes a step under this session's claim. */
	readonly step: (step: DriverStep, payload?: Uint8Array) => Promise<void>;
}

/** Changes some fields of the report, and clears the problem of the last session. */
export function updateReport({ step, migration }: Session, change: Partial<Report>): Promise<void> {
	return step({ kind: 'report', report: { ...migration().report, ...change } });
}

/** Waits until the store has the revision, and throws if that takes longer than `milliseconds`. */
export async function reach({ local, signal }: Session, revision: number, milliseconds: number): Promise<void> {
	if (!(await local.until(() => local.revision >= revision, milliseconds, signal))) {
		throw new Error(`the store is at revision ${local.revision}, and did not reach etcd's revision ${revision} within ${milliseconds} ms`);
	}
}
