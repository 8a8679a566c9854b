/**
 * A whole cluster in one process, in virtual time: members, network, clients and faults. A run has two phases. In the safety phase, faults are
 * injected and no property may be violated. In the liveness phase, a quorum is healed while the other members stay broken, and the cluster must make
 * progress.
 */

import { createHash, type Hash } from 'node:crypto';
import { must } from '../../src/base/assert.ts';
import type { Slot } from '../../src/base/brand.ts';
import { decodeEnvelope } from '../../src/protocol/peer-codec.ts';
import { isPlacementReport } from '../../src/protocol/placement-codec.ts';
import { Administrator, type ChangeCounts } from './administrator.ts';
import { AuthAdministrator } from './auth-administrator.ts';
import { founders, type Identity, machineOf } from './bootstrap.ts';
import type { Canary } from './canaries/canary.ts';
import type { MembershipFacts } from './checkers/membership-facts.ts';
import { Client } from './client.ts';
import { Clones } from './clones.ts';
import { beginCompactions } from './compactor.ts';
import { Dice } from './dice.ts';
import { type FaultCounts, Faults } from './faults.ts';
import type { Operation } from './history.ts';
import type { SimLinks } from './links.ts';
import { LivenessPhase } from './liveness-phase.ts';
import type { DiskCounts } from './log-disk.ts';
import { Logins } from './logins.ts';
import { type LossCounts, Losses } from './losses.ts';
import { Member, type MemberCounts, type MemberWorld } from './member.ts';
import { Network, type NetworkCounts } from './network.ts';
import { NoopObserver, type Observer } from './observer.ts';
import { Operator, type OperatorCounts } from './operator.ts';
import type { Plan } from './plan.ts';
import type { Process } from './process.ts';
import { QuorumGuard, type Standing } from './quorum-guard.ts';
import { Requests } from './requests.ts';
import { Sessions } from './sessions.ts';
import { SECOND, Timeline } from './timeline.ts';
import { Transfers } from './transfers/workload.ts';
import { type WorldCounts, zeroCounts } from './world-counts.ts';

export interface WorldOptions {
	readonly plan: Plan;
	readonly observers: readonly Observer[];
	readonly facts: MembershipFacts;
	readonly canary: Canary | null;
	/** Receives a timestamped, human-readable line for every event. */
	readonly trace: ((line: string) => void) | null;
}

export interface Failure {
	readonly error: unknown;
	readonly where: string;
}

export class World implements MemberWorld {
	readonly plan: Plan;
	readonly timeline = new Timeline();
	readonly network: Network;
	readonly observers: readonly Observer[];
	readonly messageObservers: readonly Observer[];
	readonly facts: MembershipFacts;
	readonly canary: Canary | null;
	readonly counts: WorldCounts = zeroCounts();
	readonly random: Dice;
	/** All members that have ever existed, including removed ones. */
	readonly members: Member[] = [];
	readonly quorumGuard: QuorumGuard;
	readonly requests: Requests;
	readonly logins: Logins;
	readonly operations: Operation[] = [];
	readonly administrator: Administrator;
	readonly sessions: Sessions;
	readonly transfers: Transfers = new Transfers(this);
	/** Null until the liveness phase begins. */
	#livenessPhase: LivenessPhase | null = null;
	isSafetyPhase = true;
	/** True once clients have stopped sending requests. */
	isQuiet = false;
	failure: Failure | null = null;
	readonly #hash: Hash = createHash('sha1');
	readonly #trace: ((line: string) => void) | null;
	readonly #clients: readonly Client[];
	readonly #faults: Faults;
	readonly #losses: Losses;
	readonly #operator: Operator;
	#epochs = 0;
	#machines: number;

	constructor({ plan, observers, facts, canary, trace }: WorldOptions) {
		this.plan = plan;
		this.observers = observers;
		this.messageObservers = observers.filter(({ onMessage }) => onMessage !== NoopObserver.prototype.onMessage);
		this.facts = facts;
		this.canary = canary;
		this.#trace = trace;
		this.random = new Dice(plan.seed).fork();
		this.network = new Network(plan.network, {
			timeline: this.timeline,
			dice: this.random.fork(),
			counts: this.counts.network,
			listenerAt: (url) => this.listenerAt(machineOf(url)),
			linksOf: (slot) => this.member(slot).process?.links ?? null,
			slots: () => this.members.filter(({ process }) => process !== null).map(({ slot }) => slot),
			onSend: (from, bytes) => this.#onSend(from, bytes),
		});
		this.quorumGuard = new QuorumGuard(
			facts,
			(slot) => this.#standingOf(slot),
			() => this.members.filter(({ isReliable }) => isReliable).map(({ slot, durableCommit }) => ({ slot, upTo: durableCommit })),
		);
		this.#faults = new Faults(plan.faults, this, this.random.fork());
		this.#losses = new Losses(plan.losses, this, this.random.fork());
		this.#operator = new Operator(this, this.random.fork());
		this.administrator = new Administrator(plan.changes, this, this.random.fork());
		this.logins = new Logins(this, this.random.fork());
		this.#machines = plan.members;
		for (const identity of founders(plan.members)) {
			this.addMember(identity);
		}
		this.requests = new Requests(plan.workload, this.random.fork());
		this.#clients = Array.from({ length: plan.workload.clients }, (_, i) => new Client(i, this, this.random.fork()));
		this.sessions = new Sessions(this, () => this.random.fork());
	}

	runSafetyPhase(): void {
		if (this.plan.clones.isEnabled) {
			new Clones(this, this.random.fork()).begin();
		}
		for (const member of this.members) {
			this.timeline.after(this.random.skewed(20_000), () => member.start());
		}
		for (const client of this.#clients) {
			client.begin();
		}
		this.sessions.begin();
		this.#faults.begin();
		this.#losses.begin();
		this.#operator.begin();
		this.administrator.begin();
		new AuthAdministrator(this, this.random.fork()).begin();
		beginCompactions(this, this.random.fork());
		this.transfers.begin(this.random.fork());
		this.runFor(this.plan.stormMicroseconds);
		this.isSafetyPhase = false;
	}

	/** Returns a description of the liveness failure, or null if there is none. */
	runLivenessPhase(): string | null {
		if (this.failure !== null) {
			return null;
		}
		this.#livenessPhase = new LivenessPhase(this, this.random.fork());
		return this.#livenessPhase.run();
	}

	runFor(microseconds: number): void {
		this.timeline.runUntil(this.timeline.now + microseconds, () => this.failure !== null);
	}

	digest(): string {
		return this.#hash.copy().digest('hex');
	}

	/** Creates a member with this identity and empty disks. */
	addMember(identity: Identity): Member {
		const member = new Member(identity, this);
		this.#faults.supervise(member);
		this.members.push(member);
		// A member that joins during the liveness phase is part of the healed core.
		member.log.isHealed = !this.isSafetyPhase;
		return member;
	}

	/** Returns a new machine, or sometimes the machine of a removed member. */
	freeMachine(): number {
		const left = this.members.filter(({ id }) => this.isRemoved(id)).map(({ machine }) => machine);
		const free = left.filter((machine) => !this.members.some((other) => other.machine === machine && !this.isRemoved(other.id)));
		if (free.length > 0 && this.random.oneIn(2)) {
			return this.random.pick(free);
		}
		this.#machines++;
		return this.#machines;
	}

	member(slot: Slot): Member {
		return must(
			this.members.find((member) => member.slot === slot),
			`member ${slot}`,
		);
	}

	get reachable(): readonly Slot[] {
		return (this.#livenessPhase?.core ?? this.members).map(({ slot }) => slot);
	}

	// ---- counters

	get diskCounts(): DiskCounts {
		return this.counts.disk;
	}

	get faultCounts(): FaultCounts {
		return this.counts.faults;
	}

	get lossCounts(): LossCounts {
		return this.counts.losses;
	}

	get memberCounts(): MemberCounts {
		return this.counts.members;
	}

	get changeCounts(): ChangeCounts {
		return this.counts.changes;
	}

	get operatorCounts(): OperatorCounts {
		return this.counts.operator;
	}

	get networkCounts(): NetworkCounts {
		return this.counts.network;
	}

	// ---- MemberWorld and ClientWorld

	nextEpoch(): number {
		this.#epochs++;
		return this.#epochs;
	}

	isRemoved(id: string): boolean {
		return this.facts.table.removed.has(id);
	}

	nextOperation(): number {
		return this.operations.length;
	}

	note(slot: Slot, what: () => string): void {
		this.#trace?.(`${(this.timeline.now / SECOND).toFixed(6)} ${slot === 0 ? '-' : slot} ${what()}`);
	}

	hashFrame(bytes: Uint8Array): void {
		this.#hash.update(bytes);
	}

	fail(error: unknown, where: string): void {
		this.failure ??= { error, where };
	}

	processOf(slot: Slot): Process | null {
		return this.member(slot).process;
	}

	onOperationStart(operation: Operation): void {
		this.operations.push(operation);
		this.note(0 as Slot, () => `client ${operation.client} sends to member ${operation.member}: ${operation.method} #${operation.id}`);
	}

	onOperationEnd(operation: Operation): void {
		this.#hash.update(`${operation.id} ${operation.outcome} ${operation.returned}`);
		const isLearner = this.facts.table.members.some(({ slot, learner }) => slot === operation.member && learner);
		if (isLearner && operation.outcome === 'ok' && !operation.mayBeStale) {
			this.counts.replicas[operation.method === 'Range' ? 'replicaReads' : 'replicaWrites']++;
		}
		this.note(0 as Slot, () => `client ${operation.client} receives ${operation.outcome} ${operation.errorText} #${operation.id}`);
	}

	/** Only the member that was most recently created on a machine can be running there. */
	listenerAt(machine: number): SimLinks | null {
		const member = this.members.findLast((each) => each.machine === machine);
		return (member?.emptied ?? member)?.process?.links ?? null;
	}

	#standingOf(slot: Slot): Standing {
		const member = this.members.find((each) => each.slot === slot);
		if (member === undefined) {
			return 'unstarted';
		}
		return member.isReliable && !member.isAbstaining ? 'votes' : 'out';
	}

	#onSend(from: Slot, bytes: Uint8Array): void {
		if (isPlacementReport(bytes)) {
			return;
		}
		const envelope = must(decodeEnvelope(bytes), 'a decodable frame');
		this.note(from, () => `~> ${envelope.to} term ${envelope.term} ${envelope.message.kind}`);
		try {
			for (const observer of this.observers) {
				observer.onSend(this.member(from).observed, envelope);
			}
		} catch (error) {
			this.fail(error, `member ${from}, a frame to ${envelope.to}`);
		}
	}
}
