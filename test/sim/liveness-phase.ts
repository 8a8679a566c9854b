/**
 * The liveness phase of a run. A quorum of members, the core, is chosen and healed, and every other member stays broken in a random way. The core
 * must elect a leader, converge and accept new writes within a bounded time. Healing the whole cluster instead would hide bugs that only asymmetric
 * faults expose. Membership changes in progress may still complete, so the core is chosen to be a quorum whatever their outcome.
 */
import type { Slot } from '../../src/base/brand.ts';
import { appliedPoint } from '../../src/state/mvcc/store-state.ts';
import { hasReadReplicaFlag } from './bootstrap.ts';
import { Client } from './client.ts';
import type { Dice } from './dice.ts';
import type { Operation } from './history.ts';
import type { Member } from './member.ts';
import { MILLISECOND, SECOND } from './timeline.ts';
import type { World } from './world.ts';

const STEP = 100 * MILLISECOND;
const TRANSFERS_TIMEOUT = 30 * SECOND;
const WRITES = 5;
const DRAWS_MAX = 20;
const FAILURE_MODES = ['dead', 'isolated', 'send only', 'receive only'] as const;

export class LivenessPhase {
	readonly #world: World;
	readonly #dice: Dice;
	readonly #broken: readonly Member[];
	readonly #bound: number;

	constructor(world: World, dice: Dice) {
		this.#world = world;
		this.#bound = world.plan.calmMicroseconds;
		this.#dice = dice;
		const core = this.#drawCore();
		this.#broken = world.members.filter((member) => !core.includes(member));
	}

	/** The healed members, and any that join later. */
	get core(): readonly Member[] {
		return this.#world.members.filter((member) => !this.#broken.includes(member) && !member.isGone);
	}

	run(): string | null {
		const world = this.#world;
		world.note(0 as Slot, () => `liveness phase: healed members ${this.core.map(({ slot }) => slot).join(' ')}`);
		this.#heal();
		this.#breakOthers();
		const done: Operation[] = [];
		const client = new Client(-1, world, this.#dice.fork());
		this.#writeUntil(client, done);
		const deadline = world.timeline.now + this.#bound;
		while (world.timeline.now < deadline && world.failure === null) {
			world.runFor(STEP);
			if (done.length >= WRITES && this.#isConverged()) {
				return this.#readEverywhere(client) ?? this.#endTransfers() ?? this.#endSessions();
			}
		}
		if (world.failure !== null) {
			return null;
		}
		const states = this.#remaining().map((member) => this.#describe(member));
		return `no progress within ${this.#bound / SECOND} s: ${done.length} writes; ${states.join('; ')}; ${JSON.stringify(world.facts.latest)}`;
	}

	/** Returns either all reliable members, or a random subset that is a quorum whatever the outcome of the changes in progress. */
	#drawCore(): readonly Member[] {
		const { members, quorumGuard } = this.#world;
		const alive = members.filter((member) => member.isReliable);
		for (let draw = 0; draw < DRAWS_MAX && !this.#dice.oneIn(2); draw++) {
			const some = this.#dice.shuffled(alive).slice(0, this.#dice.between(1, alive.length));
			if (quorumGuard.isAlwaysQuorum(new Set(some.map(({ slot }) => slot)))) {
				return some;
			}
		}
		return alive;
	}

	#heal(): void {
		const world = this.#world;
		const slots = this.core.map(({ slot }) => slot);
		world.network.isHealed = true;
		for (const from of slots) {
			for (const to of slots) {
				if (from !== to) {
					world.network.heal(from, to);
				}
			}
		}
		for (const member of this.core) {
			member.log.isHealed = true;
			member.log.crashHook = null;
			member.store.crashHook = null;
			member.store.installCrashHook = null;
			member.wake();
			member.start();
		}
	}

	/** A member outside the core may be able to send or to receive, but not both. */
	#breakOthers(): void {
		const world = this.#world;
		// Without checkQuorum, a leader that can send but not receive would lead forever. The product always enables checkQuorum.
		const modes = world.plan.checkQuorum ? FAILURE_MODES : FAILURE_MODES.filter((mode) => mode !== 'send only');
		for (const member of this.#broken) {
			const mode = this.#dice.pick(modes);
			for (const other of world.members) {
				if (other === member) {
					continue;
				}
				if (mode === 'receive only') {
					world.network.heal(other.slot, member.slot);
				} else {
					world.network.cut(other.slot, member.slot);
				}
				if (mode === 'send only') {
					world.network.heal(member.slot, other.slot);
				} else {
					world.network.cut(member.slot, other.slot);
				}
			}
			if (mode === 'dead') {
				member.isGone = true;
				member.crash('permanent failure');
			} else {
				member.start();
			}
		}
	}

	#writeUntil(client: Client, done: Operation[]): void {
		client.send(this.#world.requests.put(), this.#dice.pick(this.#writeTargets()).slot, (operation) => {
			if (operation.outcome === 'ok') {
				done.push(operation);
			}
			if (done.length < WRITES) {
				this.#world.timeline.after(10 * MILLISECOND, () => this.#writeUntil(client, done));
			}
		});
	}

	/** Returns the voters of the core, because other members reject writes. Falls back to the whole core if it has no voters yet. */
	#writeTargets(): readonly Member[] {
		const voters = this.#world.facts.latest?.voters ?? [];
		const coreVoters = this.core.filter(({ slot }) => voters.includes(slot));
		return coreVoters.length === 0 ? this.core : coreVoters;
	}

	/** Returns the core members that are still in the cluster. A change in progress may have removed one. */
	#remaining(): readonly Member[] {
		const { members } = this.#world.facts.table;
		return this.core.filter((member) => members.some(({ slot }) => slot === member.slot));
	}

	/** True for voters and read replicas. */
	#servesClients({ slot }: Member): boolean {
		const { facts, plan } = this.#world;
		return facts.table.members.some((record) => record.slot === slot && (!record.learner || hasReadReplicaFlag(plan, slot)));
	}

	/** True if the applied indexes of the core are close. They need not be equal, because clients are still writing. */
	#isConverged(): boolean {
		const points = this.#remaining().map((member) => this.#appliedOf(member));
		return points.length > 0 && Math.min(...points) > 0 && Math.max(...points) - Math.min(...points) <= 50;
	}

	/** Checks that every voter and read replica of the core serves a linearizable read of all keys. */
	#readEverywhere(client: Client): string | null {
		const world = this.#world;
		const waiting = new Set(this.#remaining());
		const isWaitedFor = (member: Member): boolean => this.#servesClients(member);
		for (const member of waiting) {
			const read = (): void =>
				client.send(world.requests.readAll(), member.slot, (operation) => {
					if (operation.outcome === 'ok') {
						waiting.delete(member);
					} else {
						world.timeline.after(10 * MILLISECOND, read);
					}
				});
			read();
		}
		const deadline = world.timeline.now + this.#bound;
		while ([...waiting].some(isWaitedFor) && world.timeline.now < deadline && world.failure === null) {
			world.runFor(STEP);
		}
		const unresponsive = [...waiting].filter(isWaitedFor);
		return unresponsive.length === 0 || world.failure !== null
			? null
			: `no read was served by members ${unresponsive.map(({ slot }) => slot).join(' ')}`;
	}

	/** Checks that all large calls end, and that the memory pools return to zero. */
	#endTransfers(): string | null {
		const world = this.#world;
		const deadline = world.timeline.now + TRANSFERS_TIMEOUT;
		while (world.transfers.unfinished() !== null && world.timeline.now < deadline && world.failure === null) {
			world.runFor(STEP);
		}
		const unfinished = world.transfers.unfinished();
		return unfinished === null ? null : `after ${TRANSFERS_TIMEOUT / SECOND} s: ${unfinished}`;
	}

	/** Stops all client requests, and checks that leases expire and watchers catch up. */
	#endSessions(): string | null {
		const world = this.#world;
		if (world.sessions.isEmpty || world.failure !== null) {
			return null;
		}
		world.isQuiet = true;
		return world.sessions.end(
			() => this.#remaining().filter((member) => this.#servesClients(member)),
			(microseconds) => {
				world.runFor(microseconds);
				return world.failure === null;
			},
		);
	}

	#appliedOf(member: Member): number {
		return member.process?.environment.engine.read(appliedPoint).index ?? 0;
	}

	#describe(member: Member): string {
		return `member ${member.slot} ${member.isUp ? 'is up' : 'is down'}, applied ${this.#appliedOf(member)}`;
	}
}
