/** The version of quorate (which must match package.json), and the etcd versions that it reports. */
export const QUORATE_VERSION = '0.9.0';

/**
 * The release that introduced each protocol version, starting with version 1. Append a release here if it adds new kinds of Raft commands
 * or stored records.
 */
const FIRST_RELEASES = ['commit 9ac9c4e', '0.1.0', '0.2.0', '0.3.0', '0.4.0'] as const;
export const PROTOCOL_VERSION: number = FIRST_RELEASES.length;
/** The version that is assumed for a member until its actual version is known. */
export const PROTOCOL_VERSION_MIN = 1;

/** Returns the release name of a protocol version, for messages. Another member may report a version that this build does not know. */
export function releaseOf(protocolVersion: number): string {
	return FIRST_RELEASES[protocolVersion - 1] ?? `protocol version ${protocolVersion}`;
}

/** The etcd API version that Status and /version report. Clients enable features based on it. */
export const ETCD_API_VERSION = '3.7.0';
/** The cluster and storage versions, in etcd's format. */
export const ETCD_CLUSTER_VERSION = '3.7.0';
export const ETCD_STORAGE_VERSION = '3.7.0';
