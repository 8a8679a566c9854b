/*
 * The part of Raft that all models share: elections, replication, fsyncs and crashes. README.md explains the notation and
 * the abstractions. Each step names the functions in src/raft that it stands for.
 *
 * The search begins in term 1. Member 0 leads, and its first entry, at index 0, is committed everywhere.
 */

/* ---- Switches ---- */

/* -DWITHOUT=name removes one condition of the algorithm. -DGOAL=name reports the first state of that kind as an error. */
mtype = { nothing };
#ifndef WITHOUT
#define WITHOUT nothing
#endif
#ifndef GOAL
#define GOAL nothing
#endif
#define needs(name, condition) (WITHOUT == name || (condition))
#define shows(name, condition) isGoalUnreached = !(GOAL == name && (condition)); assert(isGoalUnreached)

mtype = { voteAfterFsync, ackAfterFsync, matchOfOwnTerm, campaignAfterApply, commitWithChange, jointQuorum };

/* A follower's commit index affects only what it applies. A model in which followers apply nothing does not store it. */
#ifndef FOLLOWERS_APPLY
#define FOLLOWERS_APPLY false
#endif

/* ---- Logs and sets ---- */

/* A log is a number with one hexadecimal digit for each entry, of which there are at most three. Index 1 is the lowest digit. */
/* The digit is the entry's term, plus CHANGE if the entry changes the membership. */
#define CHANGE 8
#define length(log) ((log > 0) + (log > 15) + (log > 255))
#define prefix(log, n) (log & ((1 << 4 * (n)) - 1))
#define entryAt(log, i) ((log >> 4 * ((i) - 1)) & 15)
#define termAt(log, i) ((i) == 0 -> 1 : entryAt(log, i) & 7)
#define withEntry(log, i, entry) (prefix(log, (i) - 1) | ((entry) << 4 * ((i) - 1)))
#define agree(a, b, n) (prefix(a, n) == prefix(b, n))
#define changesIn(log) (((log >> 3) & 1) + ((log >> 7) & 1) + ((log >> 11) & 1))
#define lastChangeIn(log) (log & 2048 -> 3 : (log & 128 -> 2 : (log & 8 -> 1 : 0)))
#define min(a, b) ((a) < (b) -> (a) : (b))
#define max(a, b) ((a) > (b) -> (a) : (b))

/* A set of members is a number with one bit for each. */
#define bit(member) (1 << (member))
#define has(set, member) (((set) >> (member)) & 1)
#define count(set) (has(set, 0) + has(set, 1) + has(set, 2) + has(set, 3) + has(set, 4))

/* Configuration c is the one after c changes. Only membership.pml has more than one. quorum.ts: isQuorum. */
#ifndef voters
#define voters(c) (bit(MEMBERS) - 1)
#define outgoing(c) 0
#define members(c) voters(c)
#endif
#define isMajority(set, all) (2 * count((set) & (all)) > count(all))
#define isQuorum(set, c) (isMajority(set, voters(c)) && needs(jointQuorum, outgoing(c) == 0 || isMajority(set, outgoing(c))))

/* ---- State ---- */

/* A member's memory. `persisted` is the part of `log` that is known to be on the disk. */
byte term[MEMBERS] = 1;
short log[MEMBERS];
byte persisted[MEMBERS];
byte commit[MEMBERS];
byte applied[MEMBERS];
byte config[MEMBERS];

/* A member's disk. After a truncation, the WAL keeps the old entries until the next fsync. */
byte walTerm[MEMBERS] = 1;
short wal[MEMBERS];
byte walCommit[MEMBERS];
byte checkpoint[MEMBERS];

/*
 * A term's candidate or leader, and the network. Within a term, the leader's log, its commit index and its promises only grow.
 * A member in that term can act on any part of them, at any time, any number of times, or never. That covers every loss,
 * delay, duplication and reordering of the leader's messages, including those that arrive after the leader has gone.
 */
mtype = { campaigning, leading, ended };
typedef Term {
	mtype phase;            /* 0 until a member campaigns. */
	byte owner;
	byte votes;
	bool hadLeader;
	byte firstIndex;        /* The leader's first own entry. */
	short sentLog;
	byte sentCommit;
	byte match[MEMBERS];
	byte promised[MEMBERS];
}
Term terms[TERMS + 1];

/* For the change with term t and index i, at 4 * t + i: the last change that its leader had committed when it appended it. */
byte commitAtChange[4 * (TERMS + 1)];

/* Not part of the algorithm: the longest log that any member has committed. A client may have been told of all of it. */
short acknowledged;

/* Scratch variables, and the properties. spin prints the name of a property that is violated. */
hidden byte each, holders, applies, n;
hidden byte isAcknowledgedWriteKept, isGoalUnreached;

/* In every step, `m` is the member that takes it. */
#define m (_pid % MEMBERS)
#define now terms[term[m]]
#define isLeader (now.phase == leading && now.owner == m)
#define isCandidate (now.phase == campaigning && now.owner == m)
#define isFollower (now.hadLeader && now.owner != m)
#define last length(log[m])

/* Replica.durableMatch */
#define durableMatch (needs(matchOfOwnTerm, termAt(log[m], persisted[m]) == term[m]) -> persisted[m] : 0)

/* ---- Helpers ---- */

/* No two members ever commit different entries at an index. An entry that is lost fails this when the next leader commits. */
inline commitTo(member, index) {
	isAcknowledgedWriteKept = agree(log[member], acknowledged, min(index, length(acknowledged)));
	assert(isAcknowledgedWriteKept);
	commit[member] = (FOLLOWERS_APPLY || now.owner == member -> max(commit[member], index) : 0);
	acknowledged = (index > length(acknowledged) -> prefix(log[member], index) : acknowledged)
}

/* Sets `holders` to the members that, to the knowledge of this term's leader, have fsynced the entry at `index`. */
inline findHolders(index) {
	holders = (persisted[now.owner] >= index -> bit(now.owner) : 0);
	for (each : 0 .. MEMBERS - 1) {
		holders = holders | (now.match[each] >= index -> bit(each) : 0)
	}
}

/* Raft's commit rule, for the leader of this term. */
inline maybeCommit(index) {
	findHolders(index);
	if
	:: index > commit[now.owner] && termAt(now.sentLog, index) == term[m] && isQuorum(holders, config[now.owner]) ->
		commitTo(now.owner, index);
		now.sentCommit = (FOLLOWERS_APPLY -> index : 0);
		/* Acknowledgments and promises up to the commit index no longer matter, so all such states are made equal. */
		for (each : 0 .. MEMBERS - 1) {
			now.match[each] = (each == now.owner -> 0 : max(now.match[each], index));
			now.promised[each] = (now.promised[each] > index -> now.promised[each] : 0)
		}
	:: else
	fi
}

/* transitions.ts: becomeFollower. What only the leader knew is cleared, so that equivalent states are equal. */
inline stepDown() {
	if
	:: isLeader || isCandidate ->
		now.phase = ended;
		now.owner = (now.hadLeader -> m : 0);
		commit[m] = (FOLLOWERS_APPLY -> commit[m] : 0);
		config[m] = 0;
		now.votes = 0;
		now.firstIndex = 0;
		for (each : 0 .. MEMBERS - 1) { now.match[each] = 0 }
	:: else
	fi
}

/* storage-ledger.ts: take and complete. The commit index matters to a restart only if it covers a membership change. */
inline fsync() {
	walTerm[m] = term[m];
	wal[m] = log[m];
	persisted[m] = last;
	walCommit[m] = max(walCommit[m], lastChangeIn(prefix(log[m], commit[m])))
}

/* With FAST_DISKS, a step that appends an entry also fsyncs and acknowledges it. The other models cover slow disks. */
inline appended() {
#ifdef FAST_DISKS
	fsync();
	now.match[m] = (isFollower && now.phase == leading -> max(last, now.match[m]) : 0)
#else
	skip
#endif
}

inline appendAsLeader(flags) {
	log[m] = withEntry(log[m], last + 1, term[m] + flags);
	now.sentLog = log[m];
	appended()
}

#define mayCampaign (term[m] < TERMS && terms[term[m] + 1].phase == 0 && last < ENTRIES)

/* candidate.ts: requestVotes, and Replica.isPromotable, for a member with this commit index. The requests leave after an fsync. */
inline campaign(index) {
	applies = (WITHOUT == campaignAfterApply -> 0 : changesIn(prefix(log[m], index)));
	if
	:: has(voters(applies) | outgoing(applies), m) ->
		stepDown();
		term[m]++;
		commit[m] = index;
		config[m] = applies;
		fsync();
		now.phase = campaigning;
		now.owner = m;
		now.votes = bit(m)
	:: else
	fi
}

/* ---- Steps ---- */

/* Each later kind of process gets MEMBERS consecutive IDs. Modulo MEMBERS, they name every member once. */
init {
	d_step { terms[1].phase = leading; terms[1].hadLeader = true }
}

active [MEMBERS] proctype raft() provided (terms[1].hadLeader) {
end:
	do
	/* received.ts: admitHigherTerm. The new term is in memory only, until the next fsync. */
	:: d_step { term[m] < TERMS && terms[term[m] + 1].phase != 0 -> stepDown(); term[m]++ }

	/* candidate.ts: tickElection, at any time. */
	:: d_step { mayCampaign -> n = max(commit[m], walCommit[m]); campaign(n) }

	/* voter.ts: onVoteRequest. The reply leaves after an fsync. */
	:: d_step {
		now.phase == campaigning && !has(now.votes, m) ->
		n = length(log[now.owner]);
		if
		:: 4 * termAt(log[now.owner], n) + n >= 4 * termAt(log[m], last) + last ->  /* RaftLog.isUpToDate */
			now.votes = now.votes | bit(m);
			if
			:: WITHOUT != voteAfterFsync -> fsync()
			:: else
			fi
		:: else
		fi
	}

	/* candidate.ts: countVote, and transitions.ts: becomeLeader. */
	:: d_step {
		isCandidate && isQuorum(now.votes, config[m]) ->
		now.phase = leading;
		now.hadLeader = true;
		now.votes = 0;
		now.sentCommit = (FOLLOWERS_APPLY -> commit[m] : 0);
		appendAsLeader(0);
		now.firstIndex = last
	}

	/* proposals.ts: append. The entry is sent before the leader's own fsync. */
#ifdef ONE_WRITE
	:: d_step { isLeader && last == 0 -> appendAsLeader(0) }
#else
	:: d_step { isLeader && last < ENTRIES -> appendAsLeader(0) }
#endif

	/* follower.ts: onAppendRequest, with the first entry that this member lacks. */
	:: d_step {
		isFollower && !agree(log[m], now.sentLog, length(now.sentLog)) ->
		n = 1 + agree(log[m], now.sentLog, 1) + agree(log[m], now.sentLog, 2);  /* The first index that differs. */
		isAcknowledgedWriteKept = n > commit[m];
		assert(isAcknowledgedWriteKept);
		log[m] = prefix(now.sentLog, n);
		persisted[m] = min(persisted[m], n - 1);
		/* A change comes with the commit index that its leader had at the time, and the WAL stores both in one batch. */
		if
		:: WITHOUT != commitWithChange && entryAt(log[m], n) >= CHANGE ->
			walCommit[m] = max(walCommit[m], commitAtChange[4 * termAt(log[m], n) + n])
		:: else
		fi;
		appended()
	}

	/* follower.ts: the commit index in onAppendRequest and onHeartbeat. */
	:: d_step {
		isFollower && commit[m] < now.sentCommit && agree(log[m], now.sentLog, commit[m] + 1) ->
		n = commit[m] + 1;
		commitTo(m, n)
	}

	/* core.ts: onPersisted. */
	:: d_step { persisted[m] < last || walTerm[m] < term[m] -> fsync() }

	/* output-draft.ts: accept, and leader.ts: onAppendAccepted. The leader may use the acknowledgment much later. */
	:: d_step {
		isFollower && now.phase == leading && now.match[m] < last && agree(log[m], now.sentLog, now.match[m] + 1) &&
		needs(ackAfterFsync, now.match[m] < persisted[m] && walTerm[m] == term[m]) ->
		now.match[m]++
	}

	/* follower.ts: onHeartbeat. The reply is an acknowledgment too, although no append has compared the logs. */
	:: d_step {
		isFollower && now.phase == leading && now.match[m] < durableMatch && durableMatch <= length(now.sentLog) ->
		now.match[m] = durableMatch
	}

	/* leader.ts: maybeCommit. A step of its own also covers an acknowledgment that is still in flight. */
	:: d_step { isLeader && commit[m] < 1 && last >= 1 -> maybeCommit(1) }
	:: d_step { isLeader && commit[m] < 2 && last >= 2 -> maybeCommit(2) }
	:: d_step { isLeader && commit[m] < 3 && last >= 3 -> maybeCommit(3) }

	/* A crash and a restart: storage/wal/reconcile.ts, and the constructor of Replica. It also stands for CheckQuorum. */
	:: d_step {
		stepDown();
		term[m] = walTerm[m];
		log[m] = wal[m];
		persisted[m] = last;
		applied[m] = checkpoint[m];
		commit[m] = checkpoint[m]
	}
	od
}
