/** Runs between SIGTERM and the shutdown of a pod's member, and performs the steps of stop-plan.ts. The pod's grace period bounds the wait. */
import { setTimeout as pause } from 'node:timers/promises';
import { CODES } from '../../base/error-codes.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { ClusterView } from '../../state/members/reconfiguration.ts';
import { type Kubernetes, KubernetesError } from './kubernetes-api.ts';
import { replicasNeeded } from './leader-plan.ts';
import type { Pods } from './pods.ts';
import { StatusLog } from './status-log.ts';
import { planStop } from './stop-plan.ts';

const POLL_MILLISECONDS = 1_000;
/** The pod waits this long for a leader, and for its first response from Kubernetes. Giving up at once could cost the cluster its quorum. */
const OUTAGE_MILLISECONDS = 10_000;
/** The statuses with which Kubernetes responds once the service account, its role or the StatefulSet has been deleted. */
const UNINSTALLED = [401, 403, 404];

export interface DeparturePorts {
	readonly kubernetes: Kubernetes;
	readonly membership: () => Pick<ClusterView, 'members'>;
	/** Resolves to null if no leader responds. */
	readonly progress: () => Promise<ClusterView['progress'] | null>;
	/** Resolves to an error code, which is 0 on success. */
	readonly remove: (memberId: string) => Promise<number>;
	readonly logger: Logger;
}

export class Departure {
	readonly #pods: Pods;
	readonly #memberId: string;
	readonly #ports: DeparturePorts;
	readonly #status: StatusLog;
	readonly #began = performance.now();
	#leaderSeenAt = this.#began;
	#replicas: number | null = null;

	constructor(pods: Pods, memberId: string, ports: DeparturePorts) {
		this.#pods = pods;
		this.#memberId = memberId;
		this.#ports = ports;
		this.#status = new StatusLog(ports.logger);
	}

	/** Returns once the member may stop. A surplus member leaves only after it has stopped accepting clients, because it cannot serve them afterward. */
	async run({ isAccepting }: { readonly isAccepting: boolean }): Promise<void> {
		const { membership, progress: fetchProgress, remove, logger } = this.#ports;
		for (let isFirst = true; ; isFirst = false) {
			const replicas = await this.#readReplicas();
			const progress = replicas === 0 ? [] : await fetchProgress();
			this.#leaderSeenAt = progress === null ? this.#leaderSeenAt : performance.now();
			const step = planStop(this.#pods, { members: membership().members, progress: progress ?? [], replicas });
			// Stop waiting if there has been no leader for a while. The quorum is already lost, and recovering it may require this pod to restart.
			const isQuorumLost = performance.now() - this.#leaderSeenAt >= OUTAGE_MILLISECONDS;
			if (step.kind === 'stop' || isQuorumLost || (step.kind === 'leave' && isAccepting)) {
				return;
			}
			if (step.kind === 'wait') {
				this.#status.warn('this pod keeps running after SIGTERM, because the quorum needs it', step.detail);
			} else if (isFirst) {
				// The pause below lets the requests in flight finish.
				logger.log('info', 'the StatefulSet was scaled down; removing this member from the cluster', { replicas });
			} else if ((await remove(this.#memberId)) === CODES.ok.code) {
				return;
			}
			await pause(POLL_MILLISECONDS);
		}
	}

	/** If Kubernetes does not respond, returns the last known count, or else the count that the membership implies. */
	async #readReplicas(): Promise<number> {
		for (;;) {
			try {
				this.#replicas = await this.#ports.kubernetes.readReplicas();
			} catch (error) {
				if (!(error instanceof KubernetesError)) {
					throw error;
				}
				if (UNINSTALLED.includes(error.status ?? 0)) {
					return 0;
				}
				this.#status.warn('a call to the Kubernetes API failed', error.message);
			}
			if (this.#replicas !== null || performance.now() - this.#began >= OUTAGE_MILLISECONDS) {
				return this.#replicas ?? replicasNeeded(this.#pods, this.#ports.membership().members);
			}
			await pause(POLL_MILLISECONDS);
		}
	}
}
