/** How an API worker sends lease requests to the leader's lessor over the peer port. Implemented by net/peers/rpcs.ts. */
import type { MemberRecord } from '../../state/members/record.ts';
import type { LeaseRequestMessage, LeaseResponseMessage } from '../lease-messages.ts';

/** Renews these leases or queries their remaining TTL. The number of IDs per request is limited. */
export type LeaseRequest = Pick<LeaseRequestMessage, 'ids' | 'renew' | 'witness'>;
export type LeaseResponse = Omit<LeaseResponseMessage, 'kind' | 'requestId'>;

/** Calls `done` once, asynchronously. `done` receives null if the request times out, in which case the leases may still have been renewed. */
export type SendLeaseRequest = (leader: MemberRecord, request: LeaseRequest, done: (response: LeaseResponse | null) => void) => void;
