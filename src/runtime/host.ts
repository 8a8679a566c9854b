/**
 * Runs the actors of one thread in turns: drain the mailboxes, step each message, flush once, then tick. That is where batching,
 * and with it group commit, comes from. It knows ports and queues, and nothing of what the messages mean.
 */
import type { MessagePort } from 'node:worker_threads';
import type { Actor, UrgentOutbox } from '../actors/actor.ts';
import { assert } from '../base/assert.ts';
import type { Metric } from '../base/metric.ts';
import type { Turn } from '../ports/turn.ts';
import { decodeFrame, encodeFrame } from '../protocol/frame.ts';
import type { AnyMessage, Role } from '../protocol/routes.ts';
import { InboundPorts } from './inbound-ports.ts';
import { TickTimer } from './tick-timer.ts';
import { SeatMeter, TurnMeter } from './turn-meter.ts';

/** One actor of the cluster of actors: lane is 0 where a role has one. */
export interface Address {
	readonly role: Role;
	readonly lane: number;
}

export function addressKey(address: Address): string {
	return `${address.role}/${address.lane}`;
}

/** An actor of any role, seen from the host: the frames' types were checked where they were posted. */
export type AnyActor = Actor<Role>;

export interface HostOptions {
	readonly turnMessages: number;
	readonly turnMilliseconds: number;
	readonly tickMilliseconds: number;
}

export interface SeatEvents {
	/** Behind each turn of the thread. */
	readonly afterTurn: (() => void) | null;
	/** Behind what the actor was told in the midst of another's work (Outbox.postNow): what follows leaves at once. */
	readonly afterPostNow?: () => void;
	readonly seated: () => void;
	/** Its ticks, where they are not the thread's: raft's, if the cluster tunes its times. */
	readonly tickMilliseconds?: number;
}

interface Seat {
	readonly key: string;
	readonly address: Address;
	readonly meter: SeatMeter;
	/** Milliseconds. */
	tick: number;
	actor: AnyActor | null;
	afterTurn: (() => void) | null;
	afterPostNow: (() => void) | null;
	whenDrained: (() => void) | null;
	isDraining: boolean;
	/** Something has happened to it since its last flush. The others cost a turn nothing. */
	isStirred: boolean;
	/** Said before the actor was seated. */
	readonly early: AnyMessage[];
}

interface Wire {
	readonly port: MessagePort;
	/** Waiting for the end of the turn. */
	pending: AnyMessage[];
}

function send(wire: Wire): void {
	const frame = encodeFrame(wire.pending);
	wire.pending = [];
	wire.port.postMessage(frame, [frame]);
}

type Work = () => void;

/** Of background work, for one without messages. */
const TURNS_WAITED_MAX = 4;

export class Host implements Turn {
	readonly meter = new TurnMeter();
	/** For works that nobody waits for: they have a turn without messages, if one comes soon. */
	readonly background: Turn = {
		run: (work) => {
			this.#lateWorks.push(work);
			this.#schedule();
		},
	};
	readonly #options: HostOptions;
	readonly #fail: (error: unknown) => void;
	readonly #seats: Seat[] = [];
	readonly #inbound = new InboundPorts<Seat>();
	readonly #dirty: Wire[] = [];
	#local: { readonly seat: Seat; readonly message: AnyMessage }[] = [];
	#works: Work[] = [];
	#lateWorks: Work[] = [];
	#turnsWaited = 0;
	#inTurn = false;
	#scheduled = false;
	/** Messages and works of the turn under way. */
	#count = 0;
	#stopped = false;
	/** By milliseconds. */
	readonly #timers = new Map<number, TickTimer>();

	constructor(options: HostOptions, fail: (error: unknown) => void) {
		this.#options = options;
		this.#fail = fail;
	}

	/** Makes room for an actor that lives on this thread; its messages wait until it is seated. */
	reserve(address: Address): void {
		const key = addressKey(address);
		assert(
			this.#seats.every((seat) => seat.key !== key),
			() => `${key} is already on this thread`,
		);
		const tick = this.#options.tickMilliseconds;
		this.#seats.push({
			key,
			address,
			meter: new SeatMeter(),
			tick,
			actor: null,
			afterTurn: null,
			afterPostNow: null,
			whenDrained: null,
			isDraining: false,
			isStirred: false,
			early: [],
		});
	}

	/** Frames that arrive on the port are for the local actor. */
	listen(local: Address, port: MessagePort): void {
		this.#inbound.add(port, this.#seat(local), () => this.#schedule());
	}

	/** What the local actor posts goes to the seat on this thread, or to the port that leads to the remote one. */
	outbox(ports: ReadonlyMap<string, MessagePort>): UrgentOutbox<Role> {
		const ways = new Map<Role, (Wire | Seat)[]>();
		const findWay = (role: Role, lane: number): Wire | Seat => {
			const port = ports.get(addressKey({ role, lane }));
			const way = port === undefined ? this.#seat({ role, lane }) : { port, pending: [] };
			const lanes = ways.get(role) ?? [];
			lanes[lane] = way;
			ways.set(role, lanes);
			return way;
		};
		const post = (to: Role, message: AnyMessage, lane = 0): void => {
			const way = ways.get(to)?.[lane] ?? findWay(to, lane);
			if ('port' in way) {
				if (way.pending.length === 0) {
					this.#dirty.push(way);
				}
				way.pending.push(message);
			} else {
				this.#local.push({ seat: way, message });
			}
			this.#schedule();
		};
		const postNow = (to: Role, message: AnyMessage, lane = 0): void => {
			const way = ways.get(to)?.[lane] ?? findWay(to, lane);
			if ('port' in way) {
				way.pending.push(message);
				send(way);
			} else {
				const before = this.meter.charge(way.meter);
				this.#deliver(way, message);
				way.afterPostNow?.();
				this.meter.charge(before);
			}
		};
		return { post, postNow } as unknown as UrgentOutbox<Role>;
	}

	/** The actor takes its seat and says its first words; `seated` is called when it has. */
	seat(address: Address, actor: AnyActor, events: SeatEvents): void {
		const seat = this.#seat(address);
		assert(seat.actor === null, () => `${seat.key} is already seated`);
		this.run(() => {
			seat.actor = actor;
			seat.tick = events.tickMilliseconds ?? this.#options.tickMilliseconds;
			this.#beginTicks(seat.tick);
			seat.afterTurn = events.afterTurn;
			seat.afterPostNow = events.afterPostNow ?? null;
			actor.start?.();
			for (const message of seat.early.splice(0)) {
				actor.receive(message as never);
			}
			events.seated();
		});
	}

	/** Asks the actor to finish what is begun; done once it has. */
	drain(address: Address, done: () => void): void {
		const seat = this.#seat(address);
		this.run(() => {
			if (seat.actor === null) {
				done();
				return;
			}
			seat.whenDrained = done;
			seat.isDraining = true;
			seat.actor.drain?.();
		});
	}

	/** The actor receives nothing more. It hears of its end, if it has not: what it has put off for later turns finds everything closed. */
	unseat(address: Address): void {
		const seat = this.#seat(address);
		if (!seat.isDraining) {
			seat.isDraining = true;
			seat.actor?.drain?.();
		}
		seat.actor = null;
		seat.afterTurn = null;
		seat.afterPostNow = null;
	}

	/** Every actor is flushed behind it. */
	run(work: Work): void {
		this.#works.push(() => {
			this.#stirAll();
			work();
		});
		this.#schedule();
	}

	/** For works that concern one actor alone. */
	turnOf(address: Address): Turn {
		const seat = this.#seat(address);
		return {
			run: (work) => {
				this.#works.push(() => {
					seat.isStirred = true;
					work();
				});
				this.#schedule();
			},
		};
	}

	/** How busy this thread and its actors are. */
	metrics(): readonly Metric[] {
		const seats = this.#seats.map(({ address, meter }) => [address, meter] as const);
		return this.meter.metrics(seats, this.#local.length + this.#works.length);
	}

	stop(): void {
		this.#stopped = true;
		for (const timer of this.#timers.values()) {
			timer.stop();
		}
		this.#inbound.close();
	}

	#seat(address: Address): Seat {
		const key = addressKey(address);
		const seat = this.#seats.find((each) => each.key === key);
		assert(seat !== undefined, () => `${key} is not on this thread`);
		return seat;
	}

	#beginTicks(milliseconds: number): void {
		let timer = this.#timers.get(milliseconds);
		if (timer === undefined) {
			timer = new TickTimer(milliseconds, () => this.#schedule());
			this.#timers.set(milliseconds, timer);
		}
		timer.start();
	}

	#schedule(): void {
		if (!this.#inTurn && !this.#scheduled && !this.#stopped) {
			this.#scheduled = true;
			setImmediate(() => {
				this.#scheduled = false;
				this.#turn();
			});
		}
	}

	#turn(): void {
		if (this.#stopped) {
			return;
		}
		this.#inTurn = true;
		const began = performance.now();
		this.#count = 0;
		try {
			const within = (): boolean => this.#count < this.#options.turnMessages && performance.now() - began < this.#options.turnMilliseconds;
			do {
				this.#runWorks();
				this.#inbound.drain((seat, frame) => this.#deliverFrame(seat, frame), within);
				this.#drainLocal();
				this.#flush();
			} while ((this.#local.length > 0 || this.#works.length > 0) && within());
			for (const [milliseconds, timer] of this.#timers) {
				if (timer.isDue()) {
					timer.ticks();
					this.#tick(milliseconds);
				}
			}
			this.#endTurn();
			this.#runLateWorks();
		} catch (error) {
			this.#stopped = true;
			this.#fail(error);
			return;
		} finally {
			this.#inTurn = false;
		}
		this.meter.charge(null);
		const isCut = this.#local.length > 0 || this.#works.length > 0 || this.#inbound.hasArrived;
		this.meter.turn(performance.now() - began, this.#count, isCut);
		if (isCut || this.#dirty.length > 0 || this.#lateWorks.length > 0) {
			this.#schedule();
		}
	}

	#runWorks(): void {
		const works = this.#works;
		this.#works = [];
		this.#runAll(works);
	}

	/** What a turn answers leaves the process when the turn is over, so work at its end would hold up the answers. */
	#runLateWorks(): void {
		const works = this.#lateWorks;
		if (works.length > 0 && (this.#count === 0 || this.#turnsWaited++ === TURNS_WAITED_MAX)) {
			this.#lateWorks = [];
			this.#turnsWaited = 0;
			this.#runAll(works);
			this.#stirAll();
			this.#flush();
			this.#endTurn();
		}
	}

	#runAll(works: readonly Work[]): void {
		this.#count += works.length;
		for (const work of works) {
			work();
		}
	}

	#deliverFrame(seat: Seat, frame: ArrayBuffer): void {
		const messages = decodeFrame(frame);
		this.#count += messages.length;
		for (const message of messages) {
			this.#deliver(seat, message);
		}
	}

	#deliver(seat: Seat, message: AnyMessage): void {
		if (seat.actor === null) {
			seat.early.push(message);
		} else {
			seat.isStirred = true;
			seat.meter.messages += 1;
			this.meter.charge(seat.meter);
			seat.actor.receive(message as never);
		}
	}

	#drainLocal(): void {
		const local = this.#local;
		if (local.length > 0) {
			this.#local = [];
			this.#count += local.length;
			for (const { seat, message } of local) {
				this.#deliver(seat, message);
			}
		}
	}

	#stirAll(): void {
		for (const seat of this.#seats) {
			seat.isStirred = true;
		}
	}

	#flush(): void {
		for (const seat of this.#seats) {
			if (seat.isStirred && seat.actor !== null) {
				seat.isStirred = false;
				this.meter.charge(seat.meter);
				seat.actor.flush();
			}
		}
		for (let wire = this.#dirty.shift(); wire !== undefined; wire = this.#dirty.shift()) {
			if (wire.pending.length > 0) {
				send(wire);
			}
		}
	}

	#tick(milliseconds: number): void {
		for (const seat of this.#seats) {
			if (seat.actor !== null && seat.tick === milliseconds) {
				this.meter.charge(seat.meter);
				seat.isStirred = true;
				seat.actor.tick?.();
			}
		}
		this.#flush();
	}

	#endTurn(): void {
		for (const seat of this.#seats) {
			seat.afterTurn?.();
			if (seat.whenDrained !== null && seat.actor?.isDrained?.() !== false) {
				const done = seat.whenDrained;
				seat.whenDrained = null;
				done();
			}
		}
	}
}
