/**
 * Copies the disks of running members, and restarts each copy in a loop on another machine. The clone of a moved member may run at the listed URL, as
 * its old machine would. A clone that gets in violates the usual properties, because its votes and fsyncs are not on the member's disk.
 */
import type { PeerAddress } from '../../src/protocol/interfaces/peer-links.ts';
import { machineOf } from './bootstrap.ts';
import { Connections } from './connections.ts';
import type { Dice } from './dice.ts';
import type { SimLinks } from './links.ts';
import { Member } from './member.ts';
import { SECOND } from './timeline.ts';
import type { World } from './world.ts';

export interface CloneCounts {
	clonesStarted: number;
	clonesMarked: number;
	/** Destroyed by the simulator, because no peer had seen them beside their member when they could have got in. */
	clonesUndetectable: number;
	reverseConnections: number;
}

const CLONES_MAX = 3;
const RESTART_WITHIN = 6 * SECOND;

class Clone extends Member {
	override readonly isClone = true;
	readonly #counts: CloneCounts;
	isAtListedUrl = false;
	wasSeen = false;

	constructor(original: Member, world: World) {
		super(original, world);
		this.#counts = world.counts.clones;
		this.log.copyFrom(original.log);
		this.isAbstaining = original.isAbstaining;
		const { durable } = original.store;
		this.store.durable = durable === null ? null : { ...durable, image: durable.image.fork() };
	}

	/** `hasRefused` stands for the marker file. */
	override onCloneVerdict(): void {
		this.#counts.clonesMarked++;
		this.hasRefused = true;
		this.crash('a clone has marked its directory');
	}

	/** A clone's log is outdated, so it may exit with log_lost. That is no protection, because it is restarted. */
	override failed(error: unknown): void {
		this.crash(`a clone has failed: ${String(error)}`);
	}
}

export class Clones {
	readonly #world: World;
	readonly #dice: Dice;
	#clones: readonly Clone[] = [];

	constructor(world: World, dice: Dice) {
		this.#world = world;
		this.#dice = dice;
	}

	/** Must be called before the first member starts. */
	begin(): void {
		const { network, timeline, counts } = this.#world;
		network.connections = new Connections({
			timeline,
			network,
			counts: counts.clones,
			listenerOf: (member) => this.#listenerOf(member),
			mayEnter: (process) => this.#mayEnter(process),
			seenBesideMember: ({ host }) => {
				if (host instanceof Clone) {
					host.wasSeen = true;
				}
			},
		});
		this.#cloneLater();
	}

	#cloneLater(): void {
		const world = this.#world;
		world.timeline.after(1 + this.#dice.below(2 * world.plan.clones.mean), () => {
			if (!world.isSafetyPhase) {
				return;
			}
			this.#clones = this.#clones.filter(({ isGone, hasRefused }) => !isGone && !hasRefused);
			const original = this.#dice.pick(world.members);
			if (original.isUp && world.members.length > 1 && this.#clones.length < CLONES_MAX) {
				const clone = new Clone(original, world);
				clone.side = this.#dice.pick(world.members).slot;
				clone.isAtListedUrl = original.slot === world.plan.clones.movedSlot && this.#dice.oneIn(2);
				this.#clones = [...this.#clones, clone];
				world.counts.clones.clonesStarted++;
				world.note(original.slot, () => `is cloned to the side of member ${clone.side}`);
				this.#keepRestarting(clone);
			}
			this.#cloneLater();
		});
	}

	#keepRestarting(clone: Clone): void {
		clone.crash('a clone is restarted');
		clone.start();
		this.#world.timeline.after(1 + this.#dice.below(RESTART_WITHIN), () => this.#keepRestarting(clone));
	}

	#listenerOf({ slot, urls }: PeerAddress): SimLinks | null {
		if (slot === this.#world.plan.clones.movedSlot) {
			return this.#clones.findLast(({ isAtListedUrl }) => isAtListedUrl)?.process?.links ?? null;
		}
		return this.#world.listenerAt(machineOf(urls[0] ?? ''));
	}

	/** The guarantees exclude a clone that gets in before it was seen. The packets of a process that has ended are discarded too. */
	#mayEnter({ host, isUp }: SimLinks): boolean {
		if (!(host instanceof Clone) || (host.wasSeen && isUp)) {
			return true;
		}
		if (isUp) {
			this.#world.counts.clones.clonesUndetectable++;
			host.isGone = true;
			host.crash('an undetectable clone is destroyed');
		}
		return false;
	}
}
