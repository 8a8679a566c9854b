/*
 * Applying entries ahead of the local WAL (src/raft/applying.ts, src/actors/store/checkpoints.ts). A committed entry is
 * durable on a quorum, so a member applies it without waiting for its own fsync. Only the store's checkpoints wait.
 *
 * Properties: a member's WAL always has the entries of its checkpoint, so that a restart finds them. And the WAL has no
 * stale entry at an applied index, because the backup archiver copies the WAL up to there.
 */
#define FOLLOWERS_APPLY true

mtype = { checkpointAfterFsync, applyAfterFsyncInTerm };
mtype = { storeAheadOfWal };

#include "promises.pml"

hidden byte isCheckpointInWal, isAppliedWalCurrent;

active [MEMBERS] proctype store() {
end:
	do
	/* applying.ts: takeApply and mayApplyUnsynced. */
	:: d_step {
		applied[m] < commit[m] &&
		(applied[m] < persisted[m] || needs(applyAfterFsyncInTerm, termAt(log[m], persisted[m]) == term[m])) ->
		applied[m]++;
		shows(storeAheadOfWal, applied[m] > length(wal[m]))
	}

	/* RaftCore.synced, and StoreCheckpoints.start, which may take effect when the store has applied more. */
	:: d_step { checkpoint[m] < applied[m] && needs(checkpointAfterFsync, checkpoint[m] < persisted[m]) -> checkpoint[m]++ }

	/* The properties. This step is possible in every state. */
	:: d_step {
		isCheckpointInWal = agree(wal[m], acknowledged, checkpoint[m]);
		assert(isCheckpointInWal);
		isAppliedWalCurrent = agree(wal[m], acknowledged, min(applied[m], length(wal[m])));
		assert(isAppliedWalCurrent)
	}
	od
}
