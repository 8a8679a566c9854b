/**
 * Atomically replaces a voter with a new member or a promoted learner. Two voters change at once, which requires joint consensus (Raft thesis, 4.3).
 * Applying the command enters the joint configuration. The leader then appends an empty entry to leave that configuration. As in changes.ts, the
 * functions are deterministic and never throw on bad input.
 */
import { assert } from '../../base/assert.ts';
import type { Index } from '../../base/brand.ts';
import type { WriteView } from '../../base/engine.ts';
import { CODES } from '../../base/error-codes.ts';
import { admit, findForChange, findLearner } from './changes.ts';
import type { ReplaceMemberBody } from './commands.ts';
import { moveToRemoved, putCluster, putMember, readCluster, readMembers } from './storage.ts';

/** Returns 0 on success. Otherwise returns an error code and changes nothing. */
export function replaceMember(view: WriteView, body: ReplaceMemberBody, index: Index): number {
	const former = readMembers(view);
	const leaving = findForChange(view, body.replaces);
	if (typeof leaving === 'number') {
		return leaving;
	}
	if (leaving.learner) {
		return CODES.member_not_voter.code;
	}
	const code = addIncomingVoter(view, body, index);
	if (code !== CODES.ok.code) {
		return code;
	}
	const cluster = readCluster(view);
	assert(cluster !== null, 'members exist without a cluster record');
	const outgoing = former.filter(({ learner }) => !learner).map(({ slot }) => slot);
	putCluster(view, { ...cluster, membershipIndex: index, joint: { outgoing, leaving: leaving.slot } });
	return CODES.ok.code;
}

/** Applies the entry that leaves the joint configuration. Returns false and changes nothing if the configuration is not joint. */
export function leaveJoint(view: WriteView, index: Index): boolean {
	const cluster = readCluster(view);
	if (cluster === null || cluster.joint === null) {
		return false;
	}
	const { leaving } = cluster.joint;
	const member = readMembers(view).find(({ slot }) => slot === leaving);
	assert(member !== undefined, () => `the member in slot ${leaving} was removed before the joint configuration was left`);
	moveToRemoved(view, member);
	putCluster(view, { ...cluster, membershipIndex: index, joint: null });
	return true;
}

function addIncomingVoter(view: WriteView, { id, peerUrls }: ReplaceMemberBody, index: Index): number {
	if (Array.isArray(peerUrls) && peerUrls.length === 0) {
		const learner = findLearner(view, id);
		if (typeof learner === 'number') {
			return learner;
		}
		putMember(view, { ...learner, learner: false });
		return CODES.ok.code;
	}
	return admit(view, { id, peerUrls, learner: false }, index);
}
