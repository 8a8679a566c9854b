/**
 * Installs a snapshot from the leader in a crash-safe order. First, the log records the snapshot's index and term (the mark):
 *
 *   snapshot_received ─> persist {mark} ─> fsynced ─> restore ─> restored (durable in the store) ─> persist {resetTo}
 *
 * During these steps, the member does not append, commit, apply or campaign. A crash before the store is replaced leaves the old log and store
 * intact. After a crash at a later step, the mark matches the store's applied index, which tells recovery that it may reset the log. If the store
 * reports `restore_failed`, it is unchanged. The member then backs off before it accepts another snapshot.
 */
import { assert, must } from '../base/assert.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { acceptLeader } from './follower.ts';
import type { RaftInput } from './input.ts';
import { adoptMembership } from './membership.ts';
import type { Replica } from './replica.ts';
import type { EntryId } from './state.ts';
import { becomeFollower } from './transitions.ts';

type Received = Extract<RaftInput, { readonly kind: 'snapshot_received' }>;
type RestoreFailed = Extract<RaftInput, { readonly kind: 'restore_failed' }>;
type Restored = Extract<RaftInput, { readonly kind: 'restored' }>;

export function onSnapshotReceived(replica: Replica, input: Received): void {
	if (!isWanted(replica, input)) {
		replica.draft.discard(input.path);
		return;
	}
	const { log, draft, ledger } = replica;
	if (log.matches(input.index, input.term)) {
		// The log already contains the snapshot's last entry, so there is no need to rebuild the store.
		log.commitTo(input.index);
		draft.accept(input.from, replica.term, input.index);
		draft.discard(input.path);
		return;
	}
	replica.install = { index: input.index, term: input.term, path: input.path, isRestoring: false, failedTicks: null };
	ledger.mark({ index: input.index, term: input.term });
}

/** Backoff after a failed install, in election timeouts. Consecutive failures double it, at most RETRY_DOUBLINGS_MAX times. */
const RETRY_ELECTIONS = 10;
const RETRY_DOUBLINGS_MAX = 1;

/** True if the snapshot comes from the leader of this or a newer term, and is ahead of the local commit index. */
function isWanted(replica: Replica, input: Received): boolean {
	if (input.leaderTerm < replica.term || input.term > input.leaderTerm || input.from === replica.self) {
		return false;
	}
	if (input.leaderTerm > replica.term) {
		becomeFollower(replica, input.leaderTerm, input.from);
	}
	if (!acceptLeader(replica, input.from) || replica.install !== null) {
		return false;
	}
	if (input.index <= replica.log.commit) {
		replica.draft.accept(input.from, replica.term, replica.log.commit);
		return false;
	}
	return true;
}

export function onMarkDurable(replica: Replica, mark: EntryId): void {
	const install = must(replica.install, `a pending snapshot install for the mark at ${mark.index}`);
	assert(
		install.index === mark.index && !install.isRestoring,
		() => `unexpected durable mark ${mark.index} while installing snapshot ${install.index}`,
	);
	install.isRestoring = true;
	replica.draft.restore = { index: install.index, term: install.term, path: install.path };
}

/** Called once the store has durably installed the snapshot. */
export function onRestored(replica: Replica, input: Restored): void {
	const install = must(replica.install, `a pending snapshot install for restored index ${input.index}`);
	assert(
		install.isRestoring && install.failedTicks === null && install.index === input.index && install.term === input.term,
		() => `unexpected restore of snapshot ${input.index} while installing ${install.index}`,
	);
	const point = { index: input.index, term: input.term };
	replica.install = null;
	replica.failedInstalls = 0;
	replica.log.reset(point);
	replica.ledger.reset(point);
	replica.applying.reset();
	replica.membershipUpTo = input.index;
	replica.accessUpTo = input.index;
	adoptMembership(replica, input.membership);
	if (replica.leader !== NO_MEMBER) {
		replica.draft.accept(replica.leader, replica.term, input.index);
	}
}

/** Called if the store rejected the snapshot. The member ignores appends until the backoff ends, after which the leader sends a new snapshot. */
export function onRestoreFailed(replica: Replica, input: RestoreFailed): void {
	const install = must(replica.install, `a pending snapshot install for failed index ${input.index}`);
	assert(
		install.isRestoring && install.index === input.index && install.term === input.term && install.failedTicks === null,
		() => `unexpected failure of snapshot ${input.index} while installing ${install.index}`,
	);
	install.failedTicks = 0;
	replica.failedInstalls++;
	replica.ledger.unmark();
}

export function tickInstall(replica: Replica): void {
	const { install, config } = replica;
	if (install === null || install.failedTicks === null) {
		return;
	}
	install.failedTicks++;
	const doublings = Math.min(replica.failedInstalls - 1, RETRY_DOUBLINGS_MAX);
	if (install.failedTicks >= RETRY_ELECTIONS * 2 ** doublings * config.electionTicks) {
		replica.install = null;
	}
}
