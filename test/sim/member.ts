/** A simulated member: its identity, disks and clock, and its running process, if any. */

import { assert } from '../../src/base/assert.ts';
import type { Slot } from '../../src/base/brand.ts';
import { FatalError, type FatalReason } from '../../src/base/exit-codes.ts';
import type { Address } from '../../src/config/settings/roles.ts';
import type { LogFields, LogLevel } from '../../src/protocol/interfaces/logger.ts';
import type { AnyMessage } from '../../src/protocol/routes.ts';
import type { LogContents } from '../../src/storage/wal/log-store.ts';
import type { MemoryEngine } from '../support/storage/memory-engine.ts';
import { type Identity, peerUrl } from './bootstrap.ts';
import type { Canary } from './canaries/canary.ts';
import type { Dice } from './dice.ts';
import { type DiskCounts, LogDisk } from './log-disk.ts';
import type { Logins } from './logins.ts';
import type { MemberContext } from './member-context.ts';
import type { Network } from './network.ts';
import type { ObservedMember, Observer } from './observer.ts';
import type { Plan } from './plan.ts';
import { Process } from './process.ts';
import { StoreDisk } from './store-disk.ts';
import type { Timeline } from './timeline.ts';
import { Violation } from './verdict.ts';

/** How a member's data was lost, which determines the error that it must report when restarted. */
export type Loss = 'wiped' | 'log damaged' | 'log lost' | 'store damaged';

export interface MemberCounts {
	driftingClocks: number;
	slowStores: number;
	/** Starts that failed with the error expected for the data loss. */
	refusedStarts: number;
	/** Processes that exited because their member had been removed. */
	removalExits: number;
	/** Processes that had started on emptied disks, and exited once they learned of the loss. */
	emptiedExits: number;
}

export interface MemberWorld {
	readonly plan: Plan;
	readonly timeline: Timeline;
	readonly network: Network;
	readonly logins: Logins;
	readonly observers: readonly Observer[];
	/** The observers that inspect messages between actors, which are by far the most frequent events. */
	readonly messageObservers: readonly Observer[];
	readonly canary: Canary | null;
	readonly diskCounts: DiskCounts;
	readonly memberCounts: MemberCounts;
	readonly random: Dice;
	nextEpoch(): number;
	isRemoved(id: string): boolean;
	note(slot: Slot, what: () => string): void;
	hashFrame(bytes: Uint8Array): void;
	/** Ends the run because of a failure in the product or a violation found by a checker. */
	fail(error: unknown, where: string): void;
}

const REASON: { readonly [L in Loss]: readonly FatalReason[] } = {
	wiped: [],
	'log damaged': ['log_damaged'],
	'log lost': ['log_lost'],
	'store damaged': ['store_damaged'],
};

const REMOVAL_EXITS_MAX = 2;

export class Member implements MemberContext {
	readonly slot: Slot;
	readonly id: string;
	readonly machine: number;
	readonly isFounder: boolean;
	readonly urls: readonly string[];
	readonly plan: Plan;
	readonly dice: Dice;
	readonly timeline: Timeline;
	readonly network: Network;
	readonly logins: Logins;
	readonly log: LogDisk;
	readonly store = new StoreDisk();
	readonly driftPercent: number;
	readonly commitMicroseconds: number;
	readonly #world: MemberWorld;
	#process: Process | null = null;
	#epoch = 0;
	#isOpening = false;
	#removalExits = 0;
	/** Called after the process exits by itself, to restart it. */
	onExit: (() => void) | null = null;
	/** True if the member is permanently down. */
	isGone = false;
	loss: Loss | null = null;
	/** True once the member has refused to start. It then stays down. */
	hasRefused = false;
	isAbstaining: boolean;
	/** The process that runs under this member's ID after its disks were wiped, or null. */
	emptied: Member | null = null;

	readonly isClone: boolean = false;
	side: Slot;

	constructor(identity: Identity, world: MemberWorld) {
		const { plan } = world;
		this.slot = identity.slot;
		this.side = identity.slot;
		this.id = identity.id;
		this.machine = identity.machine;
		this.isFounder = identity.isFounder;
		this.isAbstaining = identity.isFounder && plan.members > 1;
		this.urls = [peerUrl(identity.machine)];
		this.plan = plan;
		this.dice = world.random;
		this.timeline = world.timeline;
		this.network = world.network;
		this.logins = world.logins;
		this.log = new LogDisk(plan.disk, world.timeline, this.dice.fork(), world.diskCounts);
		this.driftPercent = plan.faults.driftPercent === 0 ? 0 : this.dice.between(-plan.faults.driftPercent, plan.faults.driftPercent);
		this.commitMicroseconds = this.dice.percent(plan.disk.slowStorePercent) ? plan.disk.slowCommitMicroseconds : 0;
		world.memberCounts.slowStores += this.commitMicroseconds === 0 ? 0 : 1;
		world.memberCounts.driftingClocks += this.driftPercent === 0 ? 0 : 1;
		this.#world = world;
	}

	get process(): Process | null {
		return this.#process;
	}

	get isUp(): boolean {
		return this.#process !== null;
	}

	/** True unless the member is permanently down or has lost its data. A crashed member is still alive, because it will restart. */
	get isAlive(): boolean {
		return !this.isGone && this.loss === null;
	}

	/** True if a process has exited because it learned of the member's removal. */
	get hasLeft(): boolean {
		return this.#removalExits > 0;
	}

	/** True if the member has its data, and stays in the cluster. It counts toward a quorum unless it abstains. */
	get isReliable(): boolean {
		return this.isAlive && !this.hasLeft;
	}

	/** The index up to which the member knows entries to be committed, even after a crash. */
	get durableCommit(): number {
		return Math.max(this.store.durable?.point.index ?? 0, this.log.promised.hardState.commit);
	}

	get observed(): ObservedMember {
		return { slot: this.slot, epoch: this.#epoch, log: this.log, store: this.store };
	}

	start(): void {
		if (this.#process !== null || this.isGone || this.hasRefused || this.loss === 'wiped') {
			return;
		}
		this.#epoch = this.#world.nextEpoch();
		this.#world.note(this.slot, () => `starts (process ${this.#epoch})`);
		this.#isOpening = true;
		try {
			this.#process = new Process(this, this.#epoch);
		} catch (error) {
			this.failed(error, 'opening');
		}
		this.#isOpening = false;
	}

	/** Kills the process, which sends nothing more. The disks keep all durable data, and possibly some of the rest. */
	crash(why: string, isPowerCut = false): void {
		if (this.#process === null && !this.#isOpening) {
			return;
		}
		this.#world.note(this.slot, () => `dies: ${why}`);
		if (this.#process !== null) {
			this.#process.isUp = false;
		}
		this.#process = null;
		if (!isPowerCut && !this.isClone) {
			this.network.closeConnectionsTo(this.slot);
		}
		this.log.crash(isPowerCut);
		this.store.crash(this.dice);
	}

	pause(microseconds: number): void {
		if (this.#process !== null) {
			this.#world.note(this.slot, () => `pauses for ${microseconds / 1_000} ms`);
			this.#process.pausedUntil = Math.max(this.#process.pausedUntil, this.timeline.now + microseconds);
		}
	}

	wake(): void {
		if (this.#process !== null) {
			this.#process.pausedUntil = Math.min(this.#process.pausedUntil, this.timeline.now);
		}
	}

	stop(done: () => void): void {
		const process = this.#process;
		if (process !== null) {
			this.#world.note(this.slot, () => 'begins a graceful shutdown');
			process.stop(() => {
				if (this.#process === process) {
					this.crash('stopped cleanly');
					done();
				}
			});
		}
	}

	/** Records how the member lost its data. The member must be down. */
	lose(loss: Loss): void {
		assert(!this.isUp && this.isAlive, () => `member ${this.slot} loses its data twice, or while it is running`);
		this.#world.note(this.slot, () => `loses its data: ${loss}`);
		this.loss = loss;
	}

	/** Records that the member refused to start, and why. */
	refused(why: string): void {
		this.#world.note(this.slot, () => `refuses to start: ${why}`);
		this.#world.memberCounts.refusedStarts++;
		this.hasRefused = true;
	}

	// ---- MemberContext

	saveAbstention(isAbstaining: boolean): void {
		this.isAbstaining = isAbstaining;
	}

	onCloneVerdict(): void {
		this.#world.fail(new Violation('clones stay out', 'a member that only restarted or moved was taken for a clone'), `member ${this.slot}`);
	}

	logged(level: LogLevel, message: string, fields: LogFields): void {
		this.#world.note(this.slot, () => `${level}: ${message} ${JSON.stringify(fields)}`);
		this.#notifyObservers((observer) => observer.onLogLine(this.observed, fields));
	}

	failed(error: unknown, where: string): void {
		if (error instanceof FatalError) {
			// The product is expected to exit immediately on a disk fault.
			if (error.reason === 'disk_failed' || error.reason === 'disk_full') {
				this.crash(error.message);
				this.onExit?.();
				return;
			}
			if (this.loss !== null && REASON[this.loss].includes(error.reason)) {
				this.crash(error.message);
				this.refused(error.message);
				return;
			}
			if (error.reason === 'member_removed' && this.#world.isRemoved(this.id)) {
				this.#world.memberCounts.removalExits++;
				this.crash(error.message);
				this.#removalExits++;
				// The member is restarted and exits again, until the init system gives up.
				this.isGone = this.#removalExits > REMOVAL_EXITS_MAX;
				this.onExit?.();
				return;
			}
		}
		this.#world.fail(error, error instanceof Violation ? `member ${this.slot}` : `member ${this.slot}, ${where}`);
	}

	onMessage(from: Address, to: string, message: AnyMessage): void {
		this.#world.note(this.slot, () => `${from.role}/${from.workerId} -> ${to}: ${describe(message)}`);
		const { observed } = this;
		for (const observer of this.isClone ? [] : this.#world.messageObservers) {
			observer.onMessage(observed, from, to, message);
		}
	}

	hashFrame(frame: Uint8Array): void {
		this.#world.hashFrame(frame);
	}

	openedLog(found: LogContents): void {
		this.#notifyObservers((observer) => observer.onLogOpened(this.observed, found));
	}

	committed(engine: MemoryEngine): void {
		this.#notifyObservers((observer) => observer.onCommit(this.observed, engine));
	}

	saving(image: MemoryEngine): MemoryEngine {
		return this.#world.canary?.saving(this.slot, image) ?? image;
	}

	/** The checkers follow one disk for each member. They see only what a clone does to the others. */
	#notifyObservers(notify: (observer: Observer) => void): void {
		for (const observer of this.isClone ? [] : this.#world.observers) {
			notify(observer);
		}
	}
}

const LISTS: ReadonlySet<string> = new Set(['payloads', 'responses', 'frames', 'after']);

/** Short enough to follow. */
function describe(message: AnyMessage): string {
	return JSON.stringify(message, (key, value) => {
		if (value instanceof Uint8Array) {
			return `<${value.length}>`;
		}
		if (typeof value === 'bigint') {
			return `${value}`;
		}
		return LISTS.has(key) && Array.isArray(value) ? `[${value.length}]` : value;
	});
}
