/** Classifies and counts unacknowledged writes, so that a test can assert which kinds of failure are allowed. */
import type { RpcError } from '../clients/grpc-client.ts';

/**
 * - cut_off: the connection was lost or never established.
 * - leader_change: the server reported that there was no leader, or that the leader changed.
 * - time_out: the server's or the client's deadline expired, so the outcome is unknown.
 * - refused: the server rejected the write for any other reason.
 */
export type FailureKind = 'cut_off' | 'leader_change' | 'time_out' | 'refused';
export type FailureTally = Readonly<Record<FailureKind, number>>;

export const NO_FAILURES: FailureTally = { cut_off: 0, leader_change: 0, time_out: 0, refused: 0 };

const DEADLINE_EXCEEDED = 4;
const UNAVAILABLE = 14;
const LEADER_CHANGE: ReadonlySet<string> = new Set(['etcdserver: no leader', 'etcdserver: leader changed']);

export function failureKind({ grpcStatus, message, outcome }: RpcError): FailureKind {
	if (outcome === 'refused') {
		return 'refused';
	}
	if (LEADER_CHANGE.has(message)) {
		return 'leader_change';
	}
	if (grpcStatus === DEADLINE_EXCEEDED || message.startsWith('etcdserver: request timed out')) {
		return 'time_out';
	}
	// A stopping server reports "server stopped". Any message without the etcdserver prefix comes from the client itself.
	const isCut = grpcStatus === UNAVAILABLE && (!message.startsWith('etcdserver: ') || message === 'etcdserver: server stopped');
	return isCut ? 'cut_off' : 'refused';
}

export function describeTally(tally: FailureTally): string {
	return `${tally.time_out} timed out, ${tally.cut_off} cut off, ${tally.leader_change} without a leader, ${tally.refused} refused`;
}
