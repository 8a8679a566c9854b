/**
 * Decides whether a pod that has received SIGTERM may stop. Kubernetes does not know the quorum: a rolling update stops a pod although one with a
 * lower ordinal is down, and a scale-down stops all surplus pods at once. The function is pure.
 */
import { CODES } from '../../base/error-codes.ts';
import { activeOf, type ClusterView, isReady } from '../../state/members/reconfiguration.ts';
import type { Pods } from './pods.ts';

export type StopStep =
	| { readonly kind: 'stop' }
	/** The pod is surplus, and must remove its member first. */
	| { readonly kind: 'leave' }
	| { readonly kind: 'wait'; readonly detail: string };

/** A smaller cluster cannot keep its quorum during a restart. */
const TOLERANT_REPLICAS_MIN = 3;

export function planStop(pods: Pods, view: ClusterView & { readonly replicas: number }): StopStep {
	const { members, progress, replicas } = view;
	const self = members.find((member) => pods.ordinalOf(member) === pods.ordinal);
	if (self === undefined || replicas === 0) {
		return { kind: 'stop' };
	}
	if (pods.ordinal >= replicas) {
		return { kind: 'leave' };
	}
	if (self.learner) {
		return { kind: 'stop' };
	}
	const voters = members.filter(({ learner }) => !learner);
	const surplus = voters.filter((voter) => (pods.ordinalOf(voter) ?? 0) >= replicas);
	if (surplus.length > 0) {
		return { kind: 'wait', detail: `These members must leave first: ${surplus.map(({ name }) => name).join(', ')}` };
	}
	const others = activeOf(voters, progress).filter((voter) => voter !== self && isReady(view, voter.id) === CODES.ok.code);
	if (2 * others.length > voters.length || replicas < TOLERANT_REPLICAS_MIN) {
		return { kind: 'stop' };
	}
	const missing = pods.names(replicas).filter((pod) => pod !== pods.name && !others.some(({ name }) => name === pod));
	const remedy = `Repair or delete them. To stop this pod anyway: kubectl delete pod ${pods.name} --now`;
	return { kind: 'wait', detail: `These pods are down or still catching up: ${missing.join(', ')}. ${remedy}` };
}
