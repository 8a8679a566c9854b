/**
 * Validates peer messages before the Raft core handles them. A message that passes is well-formed, but its contents may still be wrong. Malformed
 * messages are dropped here, because peer input must never trigger an assertion.
 */
import type { AppendRequest, Envelope, ForwardPropose, PeerMessage } from './message.ts';
import { ENTRY_KIND } from './state.ts';

export function isValidEnvelope(envelope: Envelope, self: Envelope['to']): boolean {
	const { from, to, term, message } = envelope;
	return to === self && from !== self && isNatural(from) && from > 0 && isNatural(term) && term > 0 && isValidMessage(message, term);
}

function isValidMessage(message: PeerMessage, term: number): boolean {
	switch (message.kind) {
		case 'vote_request':
		case 'pre_vote_request':
			return isNatural(message.lastIndex) && isNatural(message.lastTerm) && message.lastTerm < term;
		case 'vote_reply':
		case 'pre_vote_reply':
		case 'timeout_now':
			return true;
		case 'append_request':
			return isValidAppend(message, term);
		case 'append_accepted':
			return isNatural(message.match);
		case 'append_rejected':
			return isNatural(message.rejected) && isNatural(message.hintIndex) && isNatural(message.hintTerm);
		case 'heartbeat':
			return isNatural(message.commit) && isNatural(message.read);
		case 'heartbeat_reply':
			return isNatural(message.read);
		case 'heartbeat_status':
			return isNatural(message.read) && isNatural(message.match);
		case 'commit_promise':
			return isNatural(message.index);
		case 'forward_propose':
			return isValidForward(message);
		case 'forward_refused':
			return isNatural(message.boot) && isNatural(message.sequence) && isNatural(message.count) && isNatural(message.code);
		case 'read_request':
			return isNatural(message.context) && isNatural(message.match) && isNatural(message.membershipIndex);
		case 'forward_read':
		case 'witness_request':
		case 'witness_reply':
			return isNatural(message.context);
		case 'read_reply':
		case 'read_offer':
			return isNatural(message.context) && isNatural(message.index);
		case 'committed':
			return isNatural(message.index) && isNatural(message.entryTerm);
		case 'timing_request':
			return isNatural(message.stamp);
		case 'timing_reply':
			return isNatural(message.stamp) && isNatural(message.silence) && isNatural(message.fsync) && isNatural(message.electionTicks);
	}
}

/** Checks that the entries' indexes are consecutive, and that their terms are non-decreasing and at most the sender's term. */
function isValidAppend(message: AppendRequest, term: number): boolean {
	if (!isNatural(message.previousIndex) || !isNatural(message.previousTerm) || !isNatural(message.commit)) {
		return false;
	}
	let index = message.previousIndex as number;
	let termMin = message.previousTerm as number;
	for (const entry of message.entries) {
		index++;
		if (entry.index !== index || entry.term < termMin || entry.term < 1) {
			return false;
		}
		termMin = entry.term;
	}
	return termMin <= term && isNatural(index);
}

function isValidForward(message: ForwardPropose): boolean {
	const hasValidIds = isNatural(message.boot) && isNatural(message.sequence) && message.sequence > 0;
	return hasValidIds && message.kinds.length === message.proposals.length && message.kinds.every((kind) => kind !== ENTRY_KIND.noop);
}

function isNatural(value: number): boolean {
	return Number.isSafeInteger(value) && value >= 0;
}
