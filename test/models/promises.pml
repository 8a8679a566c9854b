/*
 * Commit promises (src/raft/promises.ts). The leader tells a follower that an entry is committed once that follower has
 * fsynced it. The follower may then acknowledge a write before the leader knows that it is committed.
 *
 * Property: an acknowledged write is never lost or replaced (commitTo in raft.pml).
 */

mtype = { promiseAfterLeaderFsync, commitAfterOwnFsync, promisedEntryOfTerm, promiseEndsWithTerm, noPromiseDuringChange };
mtype = { followerCommitsFirst, followerCommitsAfterLeaderHasGone };

#include "raft.pml"

/* promises.ts: nextPromise. The recipient counts as if it had fsynced the entry already. */
inline promise(recipient) {
	n = max(commit[m], now.promised[recipient]) + 1;
	findHolders(n);
	holders = holders | bit(recipient) | (WITHOUT == promiseAfterLeaderFsync -> bit(m) : 0);
	if
	:: recipient != m && has(members(config[m]), recipient) && n <= last && isQuorum(holders, config[m]) &&
	   needs(noPromiseDuringChange, config[m] == changesIn(log[m])) ->
		now.promised[recipient] = n
	:: else
	fi
}

/* promises.ts: onCommitPromise and commitPromised. */
inline commitPromised(index) {
	if
	:: index > commit[m] &&
	   index <= max(now.promised[m], (WITHOUT == promiseEndsWithTerm -> terms[term[m] - 1].promised[m] : 0)) &&
	   needs(commitAfterOwnFsync, index <= persisted[m]) &&
	   needs(promisedEntryOfTerm, termAt(log[m], index) == term[m]) ->
		shows(followerCommitsFirst, index > length(acknowledged) && now.phase == leading);
		shows(followerCommitsAfterLeaderHasGone, index > length(acknowledged) && now.phase == ended);
		commitTo(m, index)
	:: else
	fi
}

#ifndef NO_PROMISES
active [MEMBERS] proctype promises() {
end:
	do
	:: d_step { isLeader -> promise(0) }
	:: d_step { isLeader -> promise(1) }
	:: d_step { isLeader -> promise(2) }
#if MEMBERS > 3
	:: d_step { isLeader -> promise(3) }
#endif
#if MEMBERS > 4
	:: d_step { isLeader -> promise(4) }
#endif
	:: d_step { isFollower && last >= 1 -> commitPromised(1) }
	:: d_step { isFollower && last >= 2 -> commitPromised(2) }
	:: d_step { isFollower && last >= 3 -> commitPromised(3) }
	od
}
#endif
