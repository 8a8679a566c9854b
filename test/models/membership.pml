/*
 * The reads of reads.pml across two changes of membership and a change of leader. A member's configuration is that of the
 * last change that it has applied, so the reader, the leader and a candidate can each count in a different one.
 *
 * Member 3 begins as a learner, and takes the place of member 1, in one of two ways:
 *
 *                        at first     after one change          after two
 *   one at a time        {0, 1, 2}    {0, 1, 2, 3}              {0, 2, 3}
 *   with -DREPLACEMENT   {0, 1, 2}    {0, 2, 3} and {0, 1, 2}   {0, 2, 3}
 *
 * Properties: those of promises.pml and reads.pml.
 */
#define MEMBERS 4
#define OLD (bit(0) | bit(1) | bit(2))
#define NEW (bit(0) | bit(2) | bit(3))
#define BOTH (OLD | NEW)
#ifdef REPLACEMENT
#define voters(c) ((c) == 0 -> OLD : NEW)
#define outgoing(c) ((c) == 1 -> OLD : 0)
#else
#define voters(c) ((c) == 0 -> OLD : ((c) == 1 -> BOTH : NEW))
#define outgoing(c) 0
#endif
#define members(c) ((c) < 2 -> BOTH : NEW)

/* The other models cover slow disks. -DNO_PROMISES and -DNO_READS make room for a second term, and shorten a search. */
#define FAST_DISKS

mtype = { oneChangeAtATime };

#include "reads.pml"

#define mayKnowCommit(i) (walCommit[m] < i && i <= length(acknowledged) && agree(log[m], acknowledged, i))

active [MEMBERS] proctype membership() {
end:
	do
	/* proposals.ts: append and mayChangeMembership, and leader.ts: maybeLeaveJoint. */
	:: d_step {
		isLeader && last < ENTRIES && changesIn(log[m]) < 2 && needs(oneChangeAtATime, config[m] == changesIn(log[m])) ->
		appendAsLeader(CHANGE);
		commitAtChange[4 * term[m] + last] = lastChangeIn(prefix(log[m], commit[m]))
	}

	/* membership.ts: adoptMembership. */
	:: d_step { isLeader && config[m] < changesIn(prefix(log[m], commit[m])) -> config[m]++ }

	/* raft.pml lets a member campaign with the commit index in its WAL. It may also have learned of any later commit. */
	:: d_step { mayCampaign && mayKnowCommit(1) -> campaign(1) }
	:: d_step { mayCampaign && mayKnowCommit(2) -> campaign(2) }
	od
}
