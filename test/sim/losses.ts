/**
 * Injects permanent data loss: wiped disks, corrupt records and lost logs. The affected member is restarted, as an operator would first try, and must
 * refuse to start or exit. The administrator may then replace it. A loss is injected only if a quorum would remain (quorum-guard.ts).
 */
import { FatalError } from '../../src/base/exit-codes.ts';
import { TREE } from '../../src/base/store-trees.ts';
import { agreedMatch, isConfirmedAsNew, type PeerResponse, type ReportedCluster, refuseIfFounded } from '../../src/state/members/joining.ts';
import { CLUSTER_ID } from './bootstrap.ts';
import type { MembershipFacts } from './checkers/membership-facts.ts';
import type { Dice } from './dice.ts';
import { EmptiedMember } from './emptied-member.ts';
import { damageEngine } from './log-image.ts';
import type { Loss, Member, MemberWorld } from './member.ts';
import type { LossPlan } from './plan.ts';
import type { QuorumGuard } from './quorum-guard.ts';
import { MILLISECOND, SECOND } from './timeline.ts';
import { Violation } from './verdict.ts';

export interface LossCounts {
	wiped: number;
	/** Wiped members that started, because no peer that remembers them responded. */
	startedEmpty: number;
	damagedLogs: number;
	lostLogs: number;
	damagedStores: number;
}

export interface LossWorld extends MemberWorld {
	readonly facts: MembershipFacts;
	readonly quorumGuard: QuorumGuard;
	readonly members: readonly Member[];
	readonly lossCounts: LossCounts;
	readonly isSafetyPhase: boolean;
}

/** A starting process reads all its startup data within this time. */
const STARTUP_TIMEOUT = 30 * SECOND;
const LAG = 500 * MILLISECOND;
const BOOT_WITHIN = 3 * SECOND;
const RESTART_DELAY = 300 * MILLISECOND;

export class Losses {
	readonly #plan: LossPlan;
	readonly #world: LossWorld;
	readonly #dice: Dice;

	constructor(plan: LossPlan, world: LossWorld, dice: Dice) {
		this.#plan = plan;
		this.#world = world;
		this.#dice = dice;
	}

	begin(): void {
		if (this.#plan.mean > 0) {
			this.#world.timeline.after(1 + this.#dice.below(2 * this.#plan.mean), () => {
				if (this.#world.isSafetyPhase) {
					this.#loseSoon();
					this.begin();
				}
			});
		}
	}

	/** Half of the losses come when a member has just missed some writes. */
	#loseSoon(): void {
		const { members, timeline } = this.#world;
		const lagging = this.#dice.pick(members);
		if (lagging.isUp && this.#dice.oneIn(2)) {
			lagging.crash('machine failure', true);
			timeline.after(LAG + this.#dice.below(BOOT_WITHIN), () => lagging.start());
		}
		timeline.after(LAG, () => this.#world.isSafetyPhase && this.#loseOne());
	}

	#loseOne(): void {
		const { members, quorumGuard } = this.#world;
		const victims = members.filter((member) => member.isAlive && quorumGuard.mayLose(member.slot));
		const { wipe, damageLog, loseLog, damageStore } = this.#plan;
		if (victims.length === 0 || wipe + damageLog + loseLog + damageStore === 0) {
			return;
		}
		const victim = this.#dice.pick(victims);
		const at = this.#dice.below(wipe + damageLog + loseLog + damageStore);
		victim.crash('machine failure', true);
		if (at < wipe) {
			this.#wipe(victim);
		} else if (at < wipe + damageLog) {
			this.#damageLog(victim);
		} else if (at < wipe + damageLog + loseLog) {
			this.#loseLog(victim);
		} else {
			this.#damageStore(victim);
		}
	}

	#wipe(victim: Member): void {
		this.#world.lossCounts.wiped++;
		victim.lose('wiped');
		if (this.#dice.oneIn(2)) {
			this.#cutPower();
		}
		this.#world.timeline.after(this.#dice.skewed(RESTART_DELAY), () => this.#startWiped(victim));
	}

	/** The other members go down with the wiped one, and boot in any order. */
	#cutPower(): void {
		for (const member of this.#world.members.filter(({ isUp }) => isUp)) {
			member.crash('power failure', true);
			this.#world.timeline.after(this.#dice.below(BOOT_WITHIN), () => member.start());
		}
	}

	#damageLog(victim: Member): void {
		if (victim.log.damage()) {
			this.#world.lossCounts.damagedLogs++;
			this.#startDamaged(victim, 'log damaged');
		} else {
			this.#startAgain(victim);
		}
	}

	/** If the store is empty too, the loss cannot be detected, so none is injected. */
	#loseLog(victim: Member): void {
		if ((victim.store.durable?.point.index ?? 0) > 0) {
			this.#world.lossCounts.lostLogs++;
			victim.log.empty();
			this.#startDamaged(victim, 'log lost');
		} else {
			this.#startAgain(victim);
		}
	}

	/** Corrupts only the trees that are read at every start. Corruption elsewhere is detected only when the record is read. */
	#damageStore(victim: Member): void {
		const image = victim.store.durable?.image.fork();
		if (victim.store.durable !== null && image !== undefined && damageEngine(image, [TREE.members, TREE.meta], this.#dice)) {
			this.#world.lossCounts.damagedStores++;
			victim.store.durable = { ...victim.store.durable, image };
			this.#startDamaged(victim, 'store damaged');
		} else {
			this.#startAgain(victim);
		}
	}

	#startAgain(victim: Member): void {
		this.#world.timeline.after(this.#dice.skewed(RESTART_DELAY), () => victim.start());
	}

	#startDamaged(victim: Member, loss: Loss): void {
		victim.lose(loss);
		this.#startAgain(victim);
		if (loss !== 'log damaged') {
			// A corrupt log record may already be migrated or compacted, and never be read again. The other losses are always detected at startup.
			this.#world.timeline.after(STARTUP_TIMEOUT, () => {
				if (!victim.hasRefused && victim.isUp) {
					this.#world.fail(new Violation('damage is refused', `member ${victim.slot} is running despite data loss: ${loss}`), 'the disks');
				}
			});
		}
	}

	/**
	 * Restarts a wiped member with its old ID and its original options, so the product queries the peers about its identity. If none that responds
	 * knows the member, it starts and abstains. The attempt is postponed in the cases that the guarantees exclude.
	 */
	#startWiped(victim: Member): void {
		const responses = this.#queryPeers(victim);
		const reports = responses.map(({ report }) => report);
		const refusal = refusalOf(victim, reports);
		if (reports.some(({ members }) => isKnown(victim, members))) {
			if (refusal === null) {
				const violation = new Violation('a wiped member is refused', `member ${victim.slot} is allowed to rejoin under its old ID ${victim.id}`);
				this.#world.fail(violation, 'the disks');
			} else {
				victim.refused(refusal);
			}
		} else if (refusal === null && this.#isDetectable(victim, responses)) {
			this.#world.lossCounts.startedEmpty++;
			victim.emptied = new EmptiedMember(victim, this.#world);
			this.#keepRunning(victim, victim.emptied);
		} else if (this.#world.isSafetyPhase) {
			this.#world.timeline.after(this.#dice.skewed(RESTART_DELAY), () => this.#startWiped(victim));
		}
	}

	/**
	 * A member that has never published its name counts as new. So do founders that have no data and are a majority of the founders, and a joining
	 * member whose name is missing from the stores of half of the voters.
	 */
	#isDetectable(victim: Member, responses: readonly PeerResponse[]): boolean {
		const { facts, members } = this.#world;
		if (!facts.table.members.some(({ id, name }) => id === victim.id && name !== '')) {
			return false;
		}
		const founders = members.filter(({ isFounder }) => isFounder);
		const empty = founders.filter(({ loss, isAbstaining }) => loss === 'wiped' || isAbstaining);
		return victim.isFounder ? empty.length <= founders.length / 2 : !isConfirmedAsNew(victim.id, responses);
	}

	#keepRunning(victim: Member, emptied: Member): void {
		if (victim.isGone || !this.#world.isSafetyPhase) {
			emptied.crash('shut down by the operator');
			return;
		}
		emptied.start();
		this.#world.timeline.after(1 + this.#dice.below(2 * RESTART_DELAY), () => this.#keepRunning(victim, emptied));
	}

	/** Each peer may fail to respond in time. In one of three attempts, all do. */
	#queryPeers({ slot }: Member): readonly PeerResponse[] {
		const { members, network } = this.#world;
		const reached = members.filter((other) => other.slot !== slot && !network.isCut(slot, other.slot) && !network.isCut(other.slot, slot));
		const responding = this.#dice.oneIn(3) ? [] : this.#dice.shuffled(reached);
		return responding.flatMap(({ process }) => (process === null || this.#dice.oneIn(4) ? [] : [process.links.membersResponse]));
	}
}

/** True if the list shows that the member has run before, or that it has been removed. */
function isKnown({ id, isFounder }: Member, members: ReportedCluster['members']): boolean {
	const known = members.find((member) => member.id === id);
	return known === undefined ? isFounder && members.length > 0 : known.name !== '';
}

/** Returns the reason why the product refuses to start the member, or null if it may start. */
function refusalOf({ id, isFounder }: Member, reports: readonly ReportedCluster[]): string | null {
	try {
		if (isFounder) {
			refuseIfFounded({ memberId: id, clusterId: CLUSTER_ID }, reports);
			return null;
		}
		const [first] = reports;
		if (first === undefined) {
			return 'no peer responds';
		}
		const list = first.members.map((member) => ({ name: member.id, urls: member.peerUrls }));
		const match = agreedMatch({ name: id, initialCluster: list }, reports);
		return match?.ok === true ? null : (match?.problem ?? 'no peer reports a matching cluster');
	} catch (error) {
		if (error instanceof FatalError) {
			return error.message;
		}
		throw error;
	}
}
