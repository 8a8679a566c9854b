/** Performs the steps of stop-plan.ts, after a pod's member has stopped accepting clients and before it shuts down. */
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { CODES } from '../../base/error-codes.ts';
import { POD_LEAVE_MILLISECONDS_MAX } from '../../base/limits.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { MemberRecord } from '../../state/members/record.ts';
import type { Pods } from './pods.ts';
import { planStop, type StopStep } from './stop-plan.ts';

const POLL_MILLISECONDS = 1_000;
/** The pod tries this long to read the replica count. Even status 401 or 403 is retried, because a restarting API server can return it. */
const READ_MILLISECONDS_MAX = 10_000;
const MESSAGES = {
	leave: 'the StatefulSet was scaled down; removing this member from the cluster',
	wait: 'the StatefulSet was scaled down; waiting for the surplus members to leave',
} as const;

export interface DeparturePorts {
	/** Resolves to null if the call to Kubernetes fails. */
	readonly readReplicas: () => Promise<number | null>;
	readonly members: () => readonly MemberRecord[];
	/** Resolves to an error code, which is 0 on success. */
	readonly removeSelf: () => Promise<number>;
	readonly logger: Logger;
}

/** Returns within POD_LEAVE_MILLISECONDS_MAX, whatever the state of the cluster and of Kubernetes. */
export async function depart(pods: Pods, ports: DeparturePorts): Promise<void> {
	if (ports.members().length <= 1) {
		return;
	}
	const deadline = AbortSignal.timeout(POD_LEAVE_MILLISECONDS_MAX);
	await Promise.race([followPlan(pods, deadline, ports), once(deadline, 'abort')]);
	if (deadline.aborted) {
		ports.logger.log('warn', 'stopping before the scale-down is complete; the leader completes it if the remaining voters have a quorum');
	}
}

async function followPlan(pods: Pods, deadline: AbortSignal, { readReplicas, members, removeSelf, logger }: DeparturePorts): Promise<void> {
	let replicas = await readWithRetries(readReplicas);
	let previous: StopStep | null = null;
	while (replicas !== null && !deadline.aborted) {
		const step = planStop(pods, members(), replicas);
		if (step === 'stop') {
			return;
		}
		if (step !== previous) {
			// The removal starts after the pause below, so that the requests in flight can finish.
			logger.log('info', MESSAGES[step], { replicas });
		} else if (step === 'leave' && (await removeSelf()) === CODES.ok.code) {
			return;
		}
		previous = step;
		await pause(POLL_MILLISECONDS);
		replicas = (await readReplicas()) ?? replicas;
	}
}

async function readWithRetries(readReplicas: DeparturePorts['readReplicas']): Promise<number | null> {
	const end = performance.now() + READ_MILLISECONDS_MAX;
	let replicas = await readReplicas();
	while (replicas === null && performance.now() < end) {
		await pause(POLL_MILLISECONDS);
		replicas = await readReplicas();
	}
	return replicas;
}
