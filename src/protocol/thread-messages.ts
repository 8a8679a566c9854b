/** The messages that threads broadcast to each other, outside the actors' channels. They are copied by structured clone. */
import type { BackupState, OverloadState, SlowLists } from './interfaces/dashboard-state.ts';
import type { LogLevel } from './interfaces/logger.ts';

export type LoggingMessage = { readonly kind: 'set_level'; readonly level: LogLevel } | { readonly kind: 'reopen' };

export type LookupMessage =
	| { readonly kind: 'resolved'; readonly key: string; readonly result: readonly string[] }
	| { readonly kind: 'announced'; readonly name: string; readonly address: string }
	/** A new thread requests all known results. */
	| { readonly kind: 'resend' };

export interface ProfileRequest {
	/** The name of an actor on the thread, such as `raft/0`, or `main`. */
	readonly thread: string;
	readonly kind: 'cpu' | 'heap';
	/** Duration of a CPU profile. */
	readonly seconds: number;
}

/** `text` is a CPU profile. `file` is the path of a heap snapshot, which the caller must delete. */
export type Profile = { readonly text: string } | { readonly file: string } | { readonly problem: string };

export type ProfileMessage =
	| { readonly kind: 'profile'; readonly id: string; readonly request: ProfileRequest }
	| { readonly kind: 'accepted'; readonly id: string }
	| { readonly kind: 'profiled'; readonly id: string; readonly profile: Profile };

export interface ArchiveStatus {
	readonly isArchiver: boolean;
	/** As far as this member knows, all writes before this time (Unix milliseconds) are archived. 0 if unknown. */
	readonly covered: number;
	/** Why the last access to the target failed, or empty if it succeeded. */
	readonly fault: string;
	readonly gaps: number;
}

export type CountChange = readonly [worker: number, key: string, count: number];
export type TimeChange = readonly [key: string, atLeast: number, amount: number];

/** The requests that one worker admitted and rejected, by tenant name. */
export type TenantRequests = ReadonlyMap<string, Readonly<Record<'requests' | 'refused', number>>>;

export type PrefixCounts = ReadonlyMap<string, Readonly<Record<'reads' | 'writes', number>>>;

/** The bytes that clients sent and received in the last few seconds. */
export interface Traffic {
	readonly bytesPerSecond: number;
	/** The part of the busiest connection. */
	readonly busiestBytesPerSecond: number;
}

/** The client activity that one API worker has seen. */
export interface Activity {
	readonly slow: SlowLists;
	/** Request counts by client address since startup. */
	readonly callers: ReadonlyMap<string, number>;
	readonly traffic: Traffic;
	/** The request counts by key prefix, one element per API worker. */
	readonly prefixes: readonly PrefixCounts[];
	readonly overload: OverloadState | null;
	/** The backup status. Null except on the leader's first API worker. */
	readonly backups: BackupState | null;
	/** In revisions. Null unless this worker follows etcd in a migration. */
	readonly migrationLag: number | null;
}
