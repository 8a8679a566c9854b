/**
 * Keeps the membership equal to the pods of the StatefulSet while the member runs. The leader applies the changes of leader-plan.ts. A member without
 * a leader logs what the operator must do, if anything. Every member exchanges its address with the others through the record.
 */
import { CODES } from '../../base/error-codes.ts';
import { FatalError } from '../../base/exit-codes.ts';
import { announceAddress } from '../../net/lookups.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { ClusterView } from '../../state/members/reconfiguration.ts';
import { recoveryAdvice } from './advice.ts';
import { depart } from './departure.ts';
import { type Kubernetes, KubernetesError, type StoredRecord } from './kubernetes-api.ts';
import { isQuorumLost, type LeaderView, type MemberChange, memberChanges, replicasNeeded, updatedRecord } from './leader-plan.ts';
import type { Pods } from './pods.ts';
import { addressesIn, CLUSTER_ID, entryOf, valueIn, withAddress } from './record.ts';
import type { MemberIds } from './startup-plan.ts';
import { StatusLog } from './status-log.ts';

const POLL_MILLISECONDS = 2_000;
const FIRST_POLL_MILLISECONDS = 250;

export interface ReconcilerPorts {
	readonly kubernetes: Kubernetes;
	readonly role: () => 'leader' | 'follower' | 'leaderless';
	readonly membership: () => Pick<LeaderView, 'members' | 'removedIds'>;
	/** Resolves to null if no leader responds. */
	readonly progress: () => Promise<ClusterView['progress'] | null>;
	/** Both changes resolve to an error code, which is 0 on success. */
	readonly addLearner: (peerUrl: string) => Promise<number>;
	readonly remove: (memberId: string) => Promise<number>;
	readonly logger: Logger;
}

/** `address` is the pod's IP address, or empty if it is unknown. */
type Self = MemberIds & { readonly address: string };

export class Reconciler {
	readonly #pods: Pods;
	readonly #self: Self;
	readonly #ports: ReconcilerPorts;
	readonly #status: StatusLog;
	#timer: NodeJS.Timeout | undefined;
	#isClosed = false;

	constructor(pods: Pods, self: Self, ports: ReconcilerPorts) {
		this.#pods = pods;
		this.#self = self;
		this.#ports = ports;
		this.#status = new StatusLog(ports.logger);
	}

	begin(): void {
		this.#schedule(FIRST_POLL_MILLISECONDS);
	}

	close(): void {
		this.#isClosed = true;
		clearTimeout(this.#timer);
	}

	depart(): Promise<void> {
		const { kubernetes, membership, remove, logger } = this.#ports;
		return depart(this.#pods, {
			readReplicas: () => this.#orWarn(() => kubernetes.readReplicas()),
			members: () => membership().members,
			removeSelf: () => remove(this.#self.memberId),
			logger,
		});
	}

	#schedule(milliseconds: number): void {
		const poll = async (): Promise<void> => {
			const hasChanged = await this.#orWarn(() => this.#reconcile());
			if (!this.#isClosed) {
				this.#schedule(hasChanged === true ? 0 : POLL_MILLISECONDS);
			}
		};
		this.#timer = setTimeout(() => void poll(), milliseconds);
	}

	/** Returns true if it changed the record or the membership. */
	async #reconcile(): Promise<boolean> {
		const { kubernetes, role, membership } = this.#ports;
		const stored = await kubernetes.readRecord();
		if (this.#isClosed) {
			return false;
		}
		const { record } = stored;
		const { clusterId, memberId, address } = this.#self;
		const entry = entryOf(record, this.#pods.name);
		if (entry?.memberId === memberId && (entry.state === 'superseded' || entry.state === 'removed')) {
			throw new FatalError('member_removed', `member ${memberId} no longer belongs to the cluster; the pod joins as a new member when it restarts`);
		}
		if (![clusterId, ''].includes(valueIn(record, CLUSTER_ID))) {
			this.#status.warn('the ConfigMap names another cluster, so the membership is not managed', this.#pods.configMap);
			return false;
		}
		const addresses = addressesIn(record);
		for (const [pod, each] of addresses) {
			announceAddress(new URL(this.#pods.peerUrlOf(pod)).hostname, each);
		}
		if (address !== '' && addresses.get(this.#pods.name) !== address) {
			return stored.replace(withAddress(record, { pod: this.#pods.name, address }));
		}
		if (role() === 'follower') {
			return false;
		}
		const replicas = await kubernetes.readReplicas();
		if (this.#isClosed) {
			return false;
		}
		const view = { ...membership(), clusterId, record, replicas };
		if (role() === 'leader') {
			return this.#lead(view, stored);
		}
		this.#explainOutage(view);
		return false;
	}

	async #lead(view: LeaderView, stored: StoredRecord): Promise<boolean> {
		const updated = updatedRecord(this.#pods, view);
		if (updated !== null) {
			return stored.replace(updated);
		}
		const progress = await this.#ports.progress();
		if (progress === null) {
			return false;
		}
		const activeSlots = progress.flatMap(({ slot, isActive }) => (isActive ? slot : []));
		// A rejected change must not block the others. For example, a running member can be removed only after a dead one.
		for (const change of memberChanges(this.#pods, view, activeSlots)) {
			if (!this.#isClosed && (await this.#apply(change))) {
				return true;
			}
		}
		return false;
	}

	async #apply(change: MemberChange): Promise<boolean> {
		const { addLearner, remove, logger } = this.#ports;
		const code = await (change.kind === 'add' ? addLearner(this.#pods.peerUrlOf(change.pod)) : remove(change.memberId));
		if (code !== CODES.ok.code) {
			const reason = Object.entries(CODES).find(([, row]) => row.code === code)?.[0];
			this.#status.warn('a membership change did not succeed, and will be retried', `${change.kind} ${change.pod}: ${reason}`);
		} else if (change.kind === 'add') {
			logger.log('info', 'added a learner for a pod', { pod: change.pod });
		} else {
			logger.log('info', 'removed the member of a pod', { pod: change.pod, 'member-id': change.memberId, reason: change.reason });
		}
		return code === CODES.ok.code;
	}

	#explainOutage({ members, record, replicas }: LeaderView): void {
		const needed = replicasNeeded(this.#pods, members);
		if (isQuorumLost(members, record)) {
			this.#status.warn('the cluster has lost its quorum, and waits for the operator', recoveryAdvice(this.#pods, record));
		} else if (replicas > 0 && replicas < needed) {
			const command = `kubectl scale statefulset ${this.#pods.set} --replicas ${needed}`;
			this.#status.warn('the cluster has no leader, and some voters are beyond the replica count', `If this persists, start them again: ${command}`);
		}
	}

	/** Returns null if Kubernetes did not respond. The cluster serves its clients without the Kubernetes API. */
	async #orWarn<T>(work: () => Promise<T>): Promise<T | null> {
		try {
			return await work();
		} catch (error) {
			if (!(error instanceof KubernetesError)) {
				throw error;
			}
			this.#status.warn('a call to the Kubernetes API failed', error.message);
			return null;
		}
	}
}
