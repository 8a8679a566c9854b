/** Attaches one actor to a simulated thread. It holds the actor's outbox and its incoming frames, in one FIFO port per sender. */
import type { Outbox } from '../../src/actors/actor.ts';
import { assert } from '../../src/base/assert.ts';
import { type Address, addressKey } from '../../src/config/settings/roles.ts';
import type { Executor } from '../../src/protocol/interfaces/executor.ts';
import type { AnyMessage, Role } from '../../src/protocol/routes.ts';
import type { AnyActor } from '../../src/runtime/threads/host.ts';
import type { ProcessContext } from './process-context.ts';
import type { SimThread } from './thread.ts';

export interface Frame {
	readonly bytes: Uint8Array;
	/** See protocol/wake-ups.ts. */
	readonly isWaking: boolean;
}

/** The frames from one sender, oldest first. */
export interface Port {
	readonly mailbox: Mailbox;
	readonly frames: Frame[];
}

export class Mailbox implements Executor {
	readonly address: Address;
	readonly key: string;
	readonly thread: SimThread;
	readonly outbox: Outbox<Role>;
	readonly #process: ProcessContext;
	#actor: AnyActor | null = null;
	/** 0 until the actor is attached. */
	tickMicroseconds = 0;
	/** The actor, available as soon as it is opened. `actor` is set only once it has started. */
	opened: AnyActor | null = null;
	readonly #ports = new Map<string, Port>();
	readonly #lastArrival = new Map<string, number>();
	/** Messages from other actors on the same thread that arrived before this one started. */
	readonly #early: AnyMessage[] = [];
	#whenDrained: (() => void) | null = null;
	/** Runs after the messages of an iteration are sent, and before the next iteration. */
	afterIteration: (() => void) | null = null;

	constructor(address: Address, process: ProcessContext, thread: SimThread) {
		this.address = address;
		this.key = addressKey(address);
		this.#process = process;
		this.thread = thread;
		const post = (to: Role, message: AnyMessage, workerId = 0): void => thread.post(this, process.mailboxAt(`${to}/${workerId}`), message);
		this.outbox = { post } as unknown as Outbox<Role>;
		thread.add(this);
	}

	get actor(): AnyActor | null {
		return this.#actor;
	}

	get ports(): Iterable<Port> {
		return this.#ports.values();
	}

	/** Attaches and starts the actor, and starts its ticks. */
	attach(actor: AnyActor, tickMicroseconds: number): void {
		assert(this.opened === null, () => `${this.key} already has an actor`);
		this.opened = actor;
		this.tickMicroseconds = tickMicroseconds;
		this.run(() => {
			this.#actor = actor;
			actor.start?.();
			for (const message of this.#early.splice(0)) {
				this.receive(message);
			}
		});
		this.thread.beginTicks(tickMicroseconds);
	}

	detach(): void {
		this.#actor = null;
		this.afterIteration = null;
	}

	drain(done: () => void): void {
		this.run(() => {
			this.#whenDrained = done;
			this.#actor?.drain?.();
		});
	}

	/** Called at the end of each iteration. */
	maybeDrained(): void {
		if (this.#whenDrained !== null && this.#actor?.isDrained?.() !== false) {
			const done = this.#whenDrained;
			this.#whenDrained = null;
			done();
		}
	}

	receive(message: AnyMessage): void {
		if (this.#actor === null) {
			this.#early.push(message);
		} else {
			this.#actor.receive(message as never);
		}
	}

	run(work: () => void): void {
		this.thread.run(work);
	}

	whenReleased(work: () => void): void {
		this.thread.whenReleased(work);
	}

	spend(microseconds: number): void {
		this.thread.spend(microseconds);
	}

	/** Schedules the arrival of a frame from an actor on another thread. Frames from one sender stay in order. */
	arrive(from: string, frame: Frame, delay: number): void {
		const { timeline } = this.#process;
		const arrival = Math.max(timeline.now + delay, this.#lastArrival.get(from) ?? 0);
		this.#lastArrival.set(from, arrival);
		timeline.at(arrival, () => {
			let port = this.#ports.get(from);
			if (port === undefined) {
				port = { mailbox: this, frames: [] };
				this.#ports.set(from, port);
				this.thread.portsChanged();
			}
			port.frames.push(frame);
			if (frame.isWaking || this.#actor?.awaitsProgress?.() === true) {
				this.thread.schedule();
			}
		});
	}
}
