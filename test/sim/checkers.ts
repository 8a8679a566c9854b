/** Wires up all checkers of a run. Each property has its own file in checkers/ and a row in checkers/README.md. */

import { must } from '../../src/base/assert.ts';
import { HEARTBEAT_MILLISECONDS } from './actors.ts';
import { CampaignMembership } from './checkers/campaign-membership.ts';
import { CheckpointBehindWal } from './checkers/checkpoint-behind-wal.ts';
import { CommittedIsDurable } from './checkers/committed-is-durable.ts';
import { CommittedStays } from './checkers/committed-stays.ts';
import { CompactionBehindCheckpoint } from './checkers/compaction-behind-checkpoint.ts';
import { ElectionSafety } from './checkers/election-safety.ts';
import { EqualStates } from './checkers/equal-states.ts';
import { HealthyNotEvicted } from './checkers/healthy-not-evicted.ts';
import { LeaderCompleteness } from './checkers/leader-completeness.ts';
import { LeaderMoves } from './checkers/leader-moves.ts';
import { LeasesNotEarly } from './checkers/leases-not-early.ts';
import { LinearizableKeys } from './checkers/linearizable-keys.ts';
import { checkLocks } from './checkers/locks-exclude.ts';
import { LogMatching } from './checkers/log-matching.ts';
import { MembershipFacts } from './checkers/membership-facts.ts';
import { checkMembershipResponses } from './checkers/membership-responses.ts';
import { MembershipRules } from './checkers/membership-rules.ts';
import { Monotone } from './checkers/monotone.ts';
import { OffersAreWitnessed } from './checkers/offers-are-witnessed.ts';
import { PersistedBeforeAcknowledged } from './checkers/persisted-before-acknowledged.ts';
import { ReadsAreConfirmed } from './checkers/reads-are-confirmed.ts';
import { RecoveredLog } from './checkers/recovered-log.ts';
import { ResponsesMatchLog } from './checkers/responses-match-log.ts';
import { ShadowLogs } from './checkers/shadow-logs.ts';
import { StateMachineSafety } from './checkers/state-machine-safety.ts';
import { TuningIsAnnounced } from './checkers/tuning-is-announced.ts';
import { TuningIsMeasured } from './checkers/tuning-is-measured.ts';
import { WatchStreams } from './checkers/watch-streams.ts';
import type { ObservedMember, Observer } from './observer.ts';
import type { World } from './world.ts';

export class Checkers {
	readonly observers: readonly Observer[];
	readonly #elections = new ElectionSafety();
	readonly #applied = new StateMachineSafety();
	readonly #states = new EqualStates();
	readonly #checkpoints = new CheckpointBehindWal();
	readonly facts = new MembershipFacts();
	readonly #rules = new MembershipRules(this.facts);
	readonly #leases = new LeasesNotEarly(() => this.#world?.timeline.now ?? 0);
	readonly #tunings = new TuningIsMeasured(this.facts, () => (this.#world?.plan.electionTicks ?? 0) * HEARTBEAT_MILLISECONDS);
	readonly #tuned = new TuningIsAnnounced(() => this.#world?.timeline.now ?? 0);
	readonly #moves = new LeaderMoves(() => must(this.#world, 'an attached world'));
	#world: World | null = null;
	#eventsChecked = 0;
	#bookmarksChecked = 0;
	#watchesCompacted = 0;
	#responsesChecked = 0;
	#admissionCounts = {};
	#keysChecked = 0;
	#keysUndecided = 0;

	constructor() {
		const shadows = new ShadowLogs();
		const applied = this.#applied;
		// The order matters where a checker's constructor documents it.
		this.observers = [
			this.facts,
			new CommittedStays(shadows, applied),
			shadows,
			new LogMatching(shadows),
			applied,
			this.#elections,
			new LeaderCompleteness(shadows, applied),
			new PersistedBeforeAcknowledged(),
			this.#checkpoints,
			new CommittedIsDurable(shadows, this.facts, () => this.#disks()),
			new ReadsAreConfirmed(this.facts),
			new OffersAreWitnessed(this.facts),
			new RecoveredLog(),
			new Monotone(),
			this.#rules,
			new CampaignMembership(),
			this.#states,
			new CompactionBehindCheckpoint(),
			this.#leases,
			this.#tunings,
			this.#tuned,
			this.#moves,
			new HealthyNotEvicted(),
		];
	}

	/** Gives the checkers access to the world, so that they can inspect disks even while their member is down. */
	attach(world: World): void {
		this.#world = world;
	}

	/** A leader also counts the fsyncs of an emptied member, until that member learns of its loss. */
	#disks(): readonly ObservedMember[] {
		return this.#world?.members.flatMap(({ observed, emptied }) => (emptied === null ? [observed] : [observed, emptied.observed])) ?? [];
	}

	/** Runs the checks that need the complete history. */
	finish(world: World): void {
		for (const member of world.members) {
			const engine = member.process?.environment.image;
			if (engine !== undefined) {
				this.#states.compare(member.observed, engine);
			}
		}
		const responses = new ResponsesMatchLog(this.#applied.entries);
		responses.check(world.operations);
		this.#responsesChecked = responses.checked;
		this.#admissionCounts = responses.replay.admission.counts;
		const keys = new LinearizableKeys((operation) => responses.hasHappened(operation));
		keys.check(
			world.operations,
			Array.from({ length: world.plan.workload.keys }, (_, i) => `k${i}`),
		);
		checkMembershipResponses(world.administrator.acknowledged, this.#applied.entries);
		const watches = new WatchStreams(responses.replay);
		watches.check(world.sessions.streams);
		this.#eventsChecked = watches.events;
		this.#bookmarksChecked = watches.bookmarks;
		this.#watchesCompacted = watches.compacted;
		this.#leases.check(world.sessions.leases, responses.replay, world.plan.faults.driftPercent);
		checkLocks(world.sessions.leases.locks, responses.replay);
		this.#keysChecked = keys.keys;
		this.#keysUndecided = keys.undecided;
	}

	counts(): Readonly<Record<string, number>> {
		return {
			memberships: this.#rules.changes,
			elections: this.#elections.elections,
			earlyCampaigns: this.#moves.earlyCampaigns,
			automaticTransfers: this.#moves.automatic,
			entries: this.#applied.entries.length,
			appliedAhead: this.#checkpoints.appliedAhead,
			statesCompared: this.#states.compared,
			responsesChecked: this.#responsesChecked,
			...this.#admissionCounts,
			keysChecked: this.#keysChecked,
			keysUndecided: this.#keysUndecided,
			eventsChecked: this.#eventsChecked,
			bookmarksChecked: this.#bookmarksChecked,
			watchesCompacted: this.#watchesCompacted,
			leaseResponsesChecked: this.#leases.checked,
			leasesExpired: this.#leases.expired,
			timeoutsLowered: this.#tunings.lowered,
			timeoutsCompared: this.#tuned.checked,
		};
	}
}
