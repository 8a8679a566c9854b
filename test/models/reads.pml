/*
 * Linearizable reads (src/raft/leader.ts, reads.ts, forwarded-reads.ts), on top of commit promises. A read index is valid
 * once a quorum is known to have been in the leader's term after the read began. A member that attests this is a witness.
 *
 * Property: the read index covers every entry that any member had committed when the read began.
 *
 * Reads change nothing and do not depend on each other, so one read per run is enough. It can begin at any member, or at a
 * read replica, which has no log here. The reader can be in any configuration that has been committed.
 */

mtype = { readAfterOwnCommit, boundCoversPromises, roundAwaitsReports, witnessInTerm, witnessAfterBegin, witnessIsVoter };
mtype = { roundNeedsQuorum, offerInSameConfig };
mtype = { readOfUncommittedIndex, readByOffer, readAtDeposedLeader, roundEndsByReports, offerAfterTwoChanges };

#include "promises.pml"

#define REPLICA MEMBERS
#define NONE 255

/* The request. `readTerm` is 0 until the read begins. */
byte reader, readTerm, readerMatch, readerConfig;
/* What the reader has collected. */
byte witnesses, offer = NONE;
/* The leader's round of heartbeats: its read index, and the members that have replied with their fsynced indexes. */
byte roundIndex = NONE, replies;
/* Not part of the algorithm: the last index that was committed when the read began. */
byte expected;

hidden byte bound, unreported, isReadFresh;

/* forwarded-reads.ts: flush. */
inline beginRead(member, configuration) {
	reader = member;
	readTerm = term[m];
	readerMatch = (member == m && !isLeader -> durableMatch : 0);
	readerConfig = configuration;
	witnesses = (WITHOUT == witnessAfterBegin -> witnesses : 0) | bit(member) | bit(now.owner);
	expected = length(acknowledged)
}

inline grant(index) {
	isReadFresh = index >= expected;
	assert(isReadFresh);
	shows(readAtDeposedLeader, readTerm < TERMS && terms[readTerm + 1].hadLeader)
}

/* leader.ts: commitBound. A member cannot have committed on a promise what it had not fsynced. */
inline findBound(witness) {
	bound = commit[m];
	for (each : 0 .. MEMBERS - 1) {
		n = (each == witness -> min(now.promised[each], readerMatch) : now.promised[each]);
		bound = (WITHOUT != boundCoversPromises && has(members(config[m]), each) -> max(bound, n) : bound)
	}
}

/* No read index is below the leader's commit index. A read can thus be stale only if another member has committed more. */
#define mayBegin (readTerm == 0 && now.phase == leading && commit[now.owner] < length(acknowledged))
/* witnesses.ts: otherWitnesses */
#define readLeader terms[readTerm].owner
#define needsWitnesses \
	(readTerm > 0 && roundIndex == NONE && reader != readLeader && !isQuorum(bit(reader) | bit(readLeader), readerConfig))
#define mayServe (isLeader && term[m] == readTerm && needs(readAfterOwnCommit, commit[m] >= now.firstIndex))
/* Without witnessIsVoter, the replica counts as a voter: `set | (set + 1)` adds the lowest member that the set lacks. */
#define counted(set) (WITHOUT == witnessIsVoter && reader == REPLICA -> (set) | ((set) + 1) : (set))

#ifndef NO_READS
active [MEMBERS] proctype reads() {
end:
	do
	:: d_step { mayBegin -> beginRead(m, 0) }
	:: d_step { mayBegin -> beginRead(REPLICA, 0) }
	:: d_step { mayBegin && changesIn(acknowledged) >= 1 -> beginRead(m, 1) }
	:: d_step { mayBegin && changesIn(acknowledged) >= 1 -> beginRead(REPLICA, 1) }
	:: d_step { mayBegin && changesIn(acknowledged) >= 2 -> beginRead(m, 2) }
	:: d_step { mayBegin && changesIn(acknowledged) >= 2 -> beginRead(REPLICA, 2) }

	/* leader.ts: readAtLeader, if the leader and the reader are a quorum. */
	:: d_step {
		mayServe && reader != m && isQuorum(counted(bit(m) | bit(reader)), config[m]) ->
		findBound(reader);
		shows(readOfUncommittedIndex, bound > commit[m]);
		grant(bound)
	}

	/* leader.ts: readAtLeader, with an offer, and proposals.ts: witnessOf. */
	:: d_step {
		mayServe && needsWitnesses && offer == NONE && needs(offerInSameConfig, readerConfig == config[m]) ->
		findBound(reader);
		offer = (bound == commit[m] -> bound : NONE)
	}

	/* received.ts: the reply to witness_request, and forwarded-reads.ts: onWitnessReply. */
	:: d_step {
		needsWitnesses && !has(witnesses, m) && (term[m] == readTerm || (WITHOUT == witnessInTerm && term[m] > readTerm)) ->
		witnesses = witnesses | bit(m)
	}
	:: d_step { WITHOUT == witnessAfterBegin && readTerm == 0 -> witnesses = witnesses | bit(m) }

	/* forwarded-reads.ts: maybeGrant. */
	:: d_step {
		offer != NONE && isQuorum(witnesses, readerConfig) ->
		shows(readByOffer, true);
		shows(offerAfterTwoChanges, readerConfig == 2);
		grant(offer)
	}

	/* leader.ts: beginReadRound. The witnesses play no part in a round, so they are cleared. */
	:: d_step {
		mayServe && offer == NONE && roundIndex == NONE ->
		findBound(NONE);
		roundIndex = bound;
		replies = bit(m);
		witnesses = 0;
		readerMatch = 0;
		readerConfig = 0;
		reader = m
	}

	/* follower.ts: onHeartbeat, and leader.ts: onHeartbeatReply, which counts the reported index toward a commit at once. */
	:: d_step {
		roundIndex != NONE && term[m] == readTerm && isFollower && now.phase == leading && !has(replies, m) ->
		replies = replies | bit(m);
		now.match[m] = max(now.match[m], durableMatch);
		for (n : 1 .. length(now.sentLog)) { maybeCommit(n) }
		skip  /* spin cannot end a d_step with a loop. */
	}

	/* leader.ts: confirmReads, and reads.ts: confirm. */
	:: d_step {
		isLeader && term[m] == readTerm && roundIndex != NONE && needs(roundNeedsQuorum, isQuorum(replies, config[m])) ->
		unreported = 0;
		for (each : 0 .. MEMBERS - 1) {
			unreported = unreported || (has(members(config[m]) & ~replies, each) && now.promised[each] > commit[m])
		}
		if
		:: roundIndex <= commit[m] || needs(roundAwaitsReports, !unreported) ->
			shows(roundEndsByReports, roundIndex > commit[m]);
			n = min(roundIndex, commit[m]);
			grant(n)
		:: else
		fi
	}
	od
}
#endif
