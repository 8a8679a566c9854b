/** Handles proposals and ReadIndex requests, both local and forwarded. A leader processes them, and a follower forwards them. */
import { assert } from '../base/assert.ts';
import { NO_MEMBER, type RequestId, type Slot } from '../base/brand.ts';
import { CODES } from '../base/error-codes.ts';
import type { RaftInput } from './input.ts';
import { readAtLeader, recordAwaited } from './leader.ts';
import type { Envelope, ForwardPropose, ForwardRead, ReadRequest } from './message.ts';
import type { Replica } from './replica.ts';
import type { LeaderState } from './role-state.ts';
import { ENTRY_KIND, type EntryKind } from './state.ts';
import { refuseRead } from './transitions.ts';
import { otherWitnesses, type Witness } from './witnesses.ts';

type Propose = Extract<RaftInput, { readonly kind: 'propose' }>;

/** The size of uncommitted proposals is tracked in groups of about this many bytes. A group is released when its last entry commits. */
const UNCOMMITTED_RUN_BYTES = 65_536;

export function onPropose(replica: Replica, { requestId, entryKind: kind, data, onlyTerm }: Propose): void {
	assert(kind !== ENTRY_KIND.noop, 'a no-op entry was proposed');
	const { state, draft } = replica;
	if (onlyTerm !== null && (state.role !== 'leader' || replica.term !== onlyTerm)) {
		// The proposal depends on the leader's state in that term, so it is invalid on another leader or in a later term (etcd-io/etcd#15247).
		draft.refuse(requestId, CODES.not_leader.code);
	} else if (state.role === 'leader') {
		const refusal = append(replica, state, kind, data);
		if (refusal !== 0) {
			draft.refuse(requestId, refusal);
		}
	} else if (replica.leader === NO_MEMBER || replica.isAbstaining) {
		draft.refuse(requestId, CODES.no_leader.code);
	} else {
		replica.forwarding.propose(requestId, kind, data);
	}
}

/** Returns 0 if the entry was appended, and otherwise the error code. */
function append(replica: Replica, state: LeaderState, kind: EntryKind, data: Uint8Array): number {
	if (state.transfer !== null) {
		return CODES.leader_changed.code;
	}
	if (kind === ENTRY_KIND.membership && !mayChangeMembership(replica, data)) {
		return CODES.membership_pending.code;
	}
	if (state.uncommitted.bytes > 0 && state.uncommitted.bytes + data.length > replica.config.uncommittedBytesMax) {
		return CODES.too_many_requests.code;
	}
	replica.appendEntry(replica.term, kind, data);
	state.uncommitted.extend(replica.log.last, data.length, UNCOMMITTED_RUN_BYTES);
	return 0;
}

/** Allows one unapplied membership change at a time (Raft thesis 4.1). A joint configuration accepts only the empty entry that ends it (4.3). */
function mayChangeMembership(replica: Replica, data: Uint8Array): boolean {
	const isJoint = replica.membership.votersOutgoing.length > 0;
	return replica.membershipUpTo <= replica.log.applied && isJoint === (data.length === 0);
}

/**
 * Handles proposals forwarded by another member. A rejection promises that the proposal was never appended. That promise cannot be made for a
 * duplicate, or for a term in which this member may have been leader before it restarted. Such proposals are dropped without a reply.
 */
export function onForwardPropose(replica: Replica, envelope: Envelope, message: ForwardPropose): void {
	if (envelope.term <= replica.bootTerm) {
		return;
	}
	const { from } = envelope;
	const count = message.proposals.length;
	// Proposals from a removed member are rejected.
	const isMember = replica.members.has(from);
	const window = replica.forwardDeduplicator.windowOf(from, message.boot);
	for (let i = 0; i < count; i++) {
		if (!window.admit(message.sequence + i)) {
			continue;
		}
		const kind = message.kinds[i] as EntryKind;
		const data = message.proposals[i] as Uint8Array;
		const code = replica.state.role === 'leader' && isMember ? appendFor(replica, replica.state, from, { kind, data }) : CODES.leader_changed.code;
		if (code !== 0) {
			replica.draft.send(from, replica.term, { kind: 'forward_refused', boot: message.boot, sequence: message.sequence + i, count: 1, code });
		}
	}
	if (replica.state.role === 'leader') {
		recordAwaited(replica.state, from, replica.log.last);
	}
}

/**
 * Appends a forwarded proposal. Rejects a membership change if the sender is still in probe mode, as a leader that has just stepped down would be. If
 * the change removed the sender, replication to it would stop before it learned that its removal was committed.
 */
function appendFor(
	replica: Replica,
	state: LeaderState,
	from: Slot,
	{ kind, data }: { readonly kind: EntryKind; readonly data: Uint8Array },
): number {
	const isProbing = state.progress.get(from)?.state.mode === 'probe';
	return kind === ENTRY_KIND.membership && isProbing ? CODES.membership_pending.code : append(replica, state, kind, data);
}

export function onReadIndex(replica: Replica, requestId: RequestId, witness: Witness | null): void {
	const { state, draft } = replica;
	if (state.role === 'leader') {
		if (!readAtLeader(replica, state, { origin: 'local', requestId }, witness)) {
			draft.refuse(requestId, CODES.too_many_requests.code);
		}
	} else if (replica.leader === NO_MEMBER) {
		draft.refuse(requestId, CODES.no_leader.code);
	} else {
		replica.forwardedReads.add(requestId);
	}
}

/**
 * Returns this member's witness for a request that it is about to send to the leader outside Raft. If `confirmsTerm` is set, a read with `readId` has
 * begun in the witness's term, and the leader's response is valid only once that read is granted.
 */
export function beginWitness(replica: Replica, readId: RequestId): Witness {
	const confirmsTerm = replica.state.role === 'follower' && otherWitnesses(replica).length > 0;
	if (confirmsTerm) {
		onReadIndex(replica, readId, null);
	}
	return { member: replica.self, term: replica.term, match: replica.durableMatch, confirmsTerm };
}

export function onForwardRead(replica: Replica, envelope: Envelope, message: ForwardRead | ReadRequest): void {
	const { state } = replica;
	const { from } = envelope;
	const request = { origin: 'remote', from, context: message.context } as const;
	if (state.role !== 'leader' || !replica.members.has(from) || !readAtLeader(replica, state, request, witnessOf(replica, envelope, message))) {
		refuseRead(replica, request);
	}
}

function witnessOf(replica: Replica, { from: member, term }: Envelope, message: ForwardRead | ReadRequest): Witness {
	if (message.kind === 'read_request') {
		// A quorum of another configuration need not overlap with the voters that elect the next leader.
		const confirmsTerm = message.membershipIndex === replica.membership.index;
		return { member, term, match: message.match, confirmsTerm };
	}
	return { member, term, match: null, confirmsTerm: false };
}
