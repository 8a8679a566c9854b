/**
 * Decides what a pod does after SIGTERM. Only a scale-down delays the stop: Kubernetes stops all surplus pods at once, and they may be a majority.
 * Unless their members are removed first, the remaining pods never have a quorum again. The function is pure.
 */
import type { MemberRecord } from '../../state/members/record.ts';
import { replicasNeeded } from './leader-plan.ts';
import type { Pods } from './pods.ts';

/** `leave`: the pod is surplus, and removes its member. `wait`: the removal of surplus voters may need this pod's vote. */
export type StopStep = 'stop' | 'leave' | 'wait';

export function planStop(pods: Pods, members: readonly MemberRecord[], replicas: number): StopStep {
	const self = members.find((member) => pods.ordinalOf(member) === pods.ordinal);
	if (self === undefined || replicas === 0) {
		return 'stop';
	}
	if (pods.ordinal >= replicas) {
		return 'leave';
	}
	return !self.learner && replicasNeeded(pods, members) > replicas ? 'wait' : 'stop';
}
