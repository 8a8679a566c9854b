/** Which quorate this is, and which etcd its APIs follow. A test holds the first to package.json. */
export const QUORATE_VERSION = '0.2.0';

/** The first release of each version of the replicated protocol, from version 1 on. A release that adds replicated commands adds an element. */
const FIRST_RELEASES = ['commit 9ac9c4e', '0.1.0', '0.2.0'] as const;
export const PROTOCOL_VERSION: number = FIRST_RELEASES.length;
/** What a member counts as until its version is known. */
export const PROTOCOL_VERSION_MIN = 1;

/** For messages. Another member may know a later protocol version than this build. */
export function releaseOf(protocolVersion: number): string {
	return FIRST_RELEASES[protocolVersion - 1] ?? `protocol version ${protocolVersion}`;
}

/** The level of etcd's v3 API that is spoken: what Status and /version report, since clients decide by it. */
export const ETCD_API_VERSION = '3.7.0';
/** The cluster's level and the storage's, as etcd prints them. */
export const ETCD_CLUSTER_VERSION = '3.7.0';
export const ETCD_STORAGE_VERSION = '3.7.0';
