/** Words the recommendation of a leader: which member should lead, why, and what happens next. The decision is made in raft/placement/policy.ts. */

import { showAge, showRoughly } from '../base/text/quantities.ts';
import type { PlacedMember, Placement } from './placement.ts';
import { shellWord } from './shell-word.ts';

export interface Advice {
	readonly kind: 'move' | 'stay' | 'unknown';
	/** The ID of the member that should lead, or null if it is unknown. */
	readonly member: string | null;
	readonly what: string;
	/** The reason, and when an automatic transfer is expected, in complete sentences. */
	readonly why: string;
	/** The command that transfers leadership now, or null if the leader should stay. */
	readonly command: string | null;
}

export function adviceOf(placement: Placement): Advice {
	const { members, recommendation } = placement;
	const leader = members.find(({ id }) => id === placement.leader);
	if (leader === undefined) {
		return unknown('The cluster has no leader.');
	}
	const target = members.find(({ id }) => id === recommendation?.id);
	if (recommendation !== null && target !== undefined) {
		const why = `${reasonToMove(recommendation.reason, { leader, target })} ${nextStep(placement)}`;
		return { kind: 'move', member: target.id, what: `Move the leader to ${target.name}`, why, command: commandOf({ leader, target }) };
	}
	if (leader.predictedMilliseconds === null) {
		return unknown(`The leader, ${leader.name}, has no measurements from a quorum.`);
	}
	const hold = placement.holdSeconds > 0 ? ` The manual hold ends in ${showSeconds(placement.holdSeconds)}.` : '';
	return { kind: 'stay', member: leader.id, what: `Keep ${leader.name} as leader`, why: reasonToStay(leader, members) + hold, command: null };
}

function unknown(why: string): Advice {
	return { kind: 'unknown', member: null, what: 'No recommendation', why, command: null };
}

interface Move {
	readonly leader: PlacedMember;
	readonly target: PlacedMember;
}

function reasonToMove(reason: NonNullable<Placement['recommendation']>['reason'], move: Move): string {
	const { leader, target } = move;
	return {
		slow_disk: `The disk of ${leader.name} is much slower than those of the other voters.`,
		priority: `It has a higher priority than ${leader.name} (${target.priority} instead of ${leader.priority}).`,
		latency: `The predicted write latency is ${compare(move)}.`,
	}[reason];
}

function nextStep({ recommendation, holdSeconds, isAutomatic, isIdle }: Placement): string {
	const reason = recommendation?.reason;
	if (reason === 'latency' && !isAutomatic) {
		return 'The leader runs with --leader-placement=off, so leadership does not move automatically.';
	}
	if (reason === 'latency' && isIdle) {
		return 'Leadership does not move automatically while the cluster is idle.';
	}
	if (reason !== 'slow_disk' && holdSeconds > 0) {
		return `Leadership moves automatically when the manual hold ends, in ${showSeconds(holdSeconds)}.`;
	}
	return `Leadership moves automatically ${reason === 'latency' ? 'within 30 s, if the gain lasts' : 'within a few seconds'}.`;
}

function reasonToStay(leader: PlacedMember, members: readonly PlacedMember[]): string {
	const others = members.filter(({ id, isLearner }) => id !== leader.id && !isLearner);
	if (others.length === 0) {
		return 'It is the only voter.';
	}
	const priorityOf = ({ priority }: PlacedMember): number => priority ?? 0;
	const latencyOf = ({ predictedMilliseconds }: PlacedMember): number => predictedMilliseconds ?? Number.MAX_VALUE;
	const [preferred] = others.toSorted((a, b) => priorityOf(b) - priorityOf(a));
	if (preferred !== undefined && priorityOf(preferred) > priorityOf(leader)) {
		return `${preferred.name} has a higher priority, but ${obstacleOf(preferred) ?? 'cannot take over now'}.`;
	}
	const [fastest] = others.toSorted((a, b) => latencyOf(a) - latencyOf(b));
	if (fastest === undefined || latencyOf(fastest) >= latencyOf(leader)) {
		return `No other voter has a lower predicted write latency (${showRoughly(latencyOf(leader))}).`;
	}
	const obstacle = priorityOf(fastest) < priorityOf(leader) ? 'has a lower priority' : obstacleOf(fastest);
	return obstacle === null || showRoughly(latencyOf(fastest)) === showRoughly(latencyOf(leader))
		? `No other voter would lower the predicted write latency (${showRoughly(latencyOf(leader))}) enough to justify a transfer.`
		: `With ${fastest.name}, the predicted write latency is ${compare({ leader, target: fastest })}, but that member ${obstacle}.`;
}

/** Returns why the member cannot receive leadership automatically, or null if it can. */
function obstacleOf({ condition, probationSeconds }: PlacedMember): string | null {
	if (condition === 'ready') {
		return probationSeconds > 0 ? `is on probation for another ${showSeconds(probationSeconds)}` : null;
	}
	return condition === 'unknown' ? 'sends no measurements' : `is ${condition}`;
}

function compare({ leader, target }: Move): string {
	const [after, before] = [target, leader].map(({ predictedMilliseconds }) => showRoughly(predictedMilliseconds ?? 0));
	return after === before ? `slightly below the current ${before}` : `${after} instead of ${before}`;
}

/** Only the leader accepts the request. Its URL is user input, so it is quoted for the shell if necessary. */
function commandOf({ leader, target }: Move): string {
	const url = leader.clientUrls.find((each) => each.startsWith('http')) ?? leader.clientUrls[0];
	const endpoints = url === undefined ? '' : ` --endpoints ${shellWord(url)}`;
	return `quorate ctl${endpoints} move-leader ${target.id}`;
}

function showSeconds(seconds: number): string {
	return showAge(1_000 * seconds);
}
