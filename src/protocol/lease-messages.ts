/** The messages between the leader's lessor and the actors that send it lease renewals and TTL queries. */
import type { RequestId } from '../base/brand.ts';
import type { Witness } from '../raft/witnesses.ts';

// ---- api, peer -> store

/** Renews leases, or queries their remaining TTL. Only the leader's lessor can serve it. The response is `lease_response`. */
export interface LeaseRequestMessage {
	readonly kind: 'lease_request';
	readonly requestId: RequestId;
	readonly by: 'api' | 'peer';
	/** int64. */
	readonly ids: readonly bigint[];
	readonly renew: boolean;
	/** The follower that sent the request, and its term. It can save the leader a round of heartbeats. */
	readonly witness: Witness | null;
}

// ---- store -> raft

/** Like `read_index`, but the granted index only covers what can affect these leases (actors/raft/lease-reads.ts). */
export interface LeaseReadIndex extends Pick<LeaseRequestMessage, 'requestId' | 'ids' | 'witness'> {
	readonly kind: 'lease_read_index';
}

// ---- raft -> store

/** Sent when a leader loses contact with its quorum without stepping down, and when that ends. Meanwhile, no lease can be renewed. */
export interface QuorumContact {
	readonly kind: 'quorum_contact';
	readonly isLost: boolean;
}

// ---- store -> api, peer

/** One array element per requested lease, or none if `code` is not 0. On `not_leader`, retry at the current leader. */
export interface LeaseResponseMessage {
	readonly kind: 'lease_response';
	readonly requestId: RequestId;
	readonly code: number;
	/** Remaining TTL in seconds. */
	readonly remaining: readonly number[];
	/** Granted TTL in seconds, or 0 if the lease does not exist. */
	readonly granted: readonly number[];
}
