/**
 * The simulated network between members: delay, loss, duplication, reordering, one-way and two-way partitions, clogged links, and snapshot transfers.
 * A link provides only the guarantees in protocol/interfaces/peer-links.ts. The product's own roster decides which peers are admitted (links.ts).
 */
import type { IncomingHttpHeaders } from 'node:http';
import { must } from '../../src/base/assert.ts';
import type { Slot } from '../../src/base/brand.ts';
import { copyBytes } from '../../src/base/bytes.ts';
import type { LeaseRequest, LeaseResponse } from '../../src/protocol/interfaces/leader-leases.ts';
import type { OutgoingSnapshot, PeerAddress, PeerEvents } from '../../src/protocol/interfaces/peer-links.ts';
import type { Channel } from '../../src/protocol/messages.ts';
import type { MemberProgress } from '../../src/raft/member-progress.ts';
import type { Connections } from './connections.ts';
import type { Dice } from './dice.ts';
import type { SimLinks } from './links.ts';
import type { NetworkPlan } from './plan.ts';
import { MILLISECOND, type Timeline } from './timeline.ts';

export interface NetworkCounts {
	frames: number;
	lost: number;
	repeated: number;
	cut: number;
	/** Rejected by the receiver's roster. */
	refused: number;
	snapshots: number;
	snapshotsLost: number;
}

export interface NetworkPorts {
	readonly timeline: Timeline;
	readonly dice: Dice;
	readonly counts: NetworkCounts;
	/** Returns the process that currently listens at this URL, or null. */
	listenerAt(url: string): SimLinks | null;
	/** Returns the running process of this member, or null. */
	linksOf(slot: Slot): SimLinks | null;
	/** Returns the members whose process is running. */
	slots(): readonly Slot[];
	/** Notifies the checkers that a member has sent a frame. */
	onSend(from: Slot, bytes: Uint8Array): void;
}

const GONE = 410;
const SITES = 3;
const REDIAL = 25 * MILLISECOND;

export class Network {
	readonly #plan: NetworkPlan;
	readonly #ports: NetworkPorts;
	/** Directed links that are cut. */
	readonly #cuts = new Set<string>();
	/** Directed links whose frames are held back, with the time until which they are held. */
	readonly #clogs = new Map<string, number>();
	readonly #lastArrival = new Map<string, number>();
	/** True in the liveness phase, when frames are no longer lost or duplicated. */
	isHealed = false;
	/** Null in plans without clones, where a member's traffic goes to whichever process listens at its URL. */
	connections: Connections | null = null;

	constructor(plan: NetworkPlan, ports: NetworkPorts) {
		this.#plan = plan;
		this.#ports = ports;
	}

	cut(from: Slot, to: Slot): void {
		this.#cuts.add(`${from}>${to}`);
		this.#noticeLoss(from, to);
	}

	heal(from: Slot, to: Slot): void {
		this.#cuts.delete(`${from}>${to}`);
	}

	clog(from: Slot, to: Slot, microseconds: number): void {
		this.#clogs.set(`${from}>${to}`, this.#ports.timeline.now + microseconds);
	}

	isCut(from: Slot, to: Slot): boolean {
		return this.#cuts.has(`${from}>${to}`);
	}

	/** Carries one packet of a handshake or a probe. It arrives even if its sender has ended. */
	carryPacket(from: SimLinks, to: SimLinks, arrived: () => void): void {
		const { timeline } = this.#ports;
		const [source, destination] = [from.host.side, to.host.side];
		const arrival = Math.max(timeline.now + this.#delay() + this.#distance(source, destination), this.#clogs.get(`${source}>${destination}`) ?? 0);
		timeline.at(arrival, () => {
			if (to.isUp && !this.isCut(source, destination)) {
				arrived();
			}
		});
	}

	transmit(from: SimLinks, to: PeerAddress, channel: Channel, bytes: Uint8Array): void {
		const { dice, counts } = this.#ports;
		counts.frames++;
		if (!from.host.isClone) {
			this.#ports.onSend(from.slot, bytes);
		}
		if (from.host.isAbstaining && !this.isCut(from.slot, to.slot) && this.#listener(from, to) !== null) {
			// No frame is sent without a handshake. Its result matters only to a member that abstains.
			this.#noticeConnection(from, to.slot);
		}
		const frame = { from, to, channel, bytes, headers: from.headersTo(to), epoch: this.#listener(from, to)?.epoch ?? 0 };
		if (!this.isHealed && dice.percent(this.#plan.lossPercent)) {
			counts.lost++;
			if (this.#plan.inOrder) {
				this.#noticeLoss(from.slot, to.slot);
			}
			return;
		}
		this.#carry(frame);
		while (!this.isHealed && dice.percent(this.#plan.repeatPercent)) {
			counts.repeated++;
			this.#carry(frame);
		}
	}

	sendSnapshot(from: SimLinks, to: PeerAddress, file: OutgoingSnapshot, done: (ok: boolean) => void): void {
		const { dice, timeline, counts } = this.#ports;
		const image = from.disk.files.get(file.path);
		const headers = from.headersTo(to);
		counts.snapshots++;
		timeline.after(dice.skewed(this.#plan.snapshotMicroseconds), () => {
			const isLost = !this.isHealed && dice.percent(this.#plan.snapshotLossPercent);
			const listener = isLost || image === undefined ? null : this.#admitting(from, to, headers);
			if (listener === null) {
				counts.snapshotsLost++;
			} else {
				// The received file is complete and fsynced before the receiver is notified.
				const path = listener.disk.newFile('incoming', must(image, 'a spooled snapshot'));
				const { index, term, leaderTerm } = file;
				listener.mailbox.run(() => must(listener.events, 'a subscriber').snapshotReceived({ from: from.slot, index, term, leaderTerm, path }));
			}
			// The acknowledgment may be lost.
			const isAcknowledged = listener !== null && !this.isCut(to.slot, from.slot);
			timeline.after(this.#delay(), () => {
				if (from.isUp) {
					from.disk.files.delete(file.path);
					from.mailbox.run(() => done(isAcknowledged));
				}
			});
		});
	}

	/** Simulates GET /raft/progress. `done` gets null if there is no response. */
	fetchProgress(from: SimLinks, to: PeerAddress, done: (progress: readonly MemberProgress[] | null) => void): void {
		this.#call(from, to, { timeout: from.requestTimeoutMicroseconds, handle: (events, respond) => events.onProgressRequest(respond) }, done);
	}

	/** Simulates POST /raft/leases. `done` gets null if there is no response, in which case the request may still have been executed. */
	requestLeases(from: SimLinks, to: PeerAddress, request: LeaseRequest, done: (answer: LeaseResponse | null) => void): void {
		const handle = (events: PeerEvents, answer: (answer: LeaseResponse | null) => void): void => {
			const isLost = !this.isHealed && this.#ports.dice.percent(this.#plan.lossPercent);
			events.onLeaseRequest(request, (response) => answer(isLost ? null : response));
		};
		this.#call<LeaseResponse | null>(from, to, { timeout: from.leasesMicroseconds, handle }, done);
	}

	/** Sends a request and calls `done` exactly once, with the response, or with null after the timeout. */
	#call<T>(
		from: SimLinks,
		to: PeerAddress,
		{ timeout, handle }: { readonly timeout: number; readonly handle: (events: PeerEvents, answer: (answer: T) => void) => void },
		done: (answer: T | null) => void,
	): void {
		const { timeline } = this.#ports;
		let isOver = false;
		const respond = (response: T | null): void => {
			if (!isOver && from.isUp) {
				isOver = true;
				done(response);
			}
		};
		timeline.after(timeout, () => respond(null));
		this.#request(from, to, (listener, events) =>
			handle(events, (response) =>
				listener.mailbox.whenReleased(() => {
					if (!this.isCut(to.slot, from.slot)) {
						timeline.after(this.#delay(), () => respond(response));
					}
				}),
			),
		);
	}

	/** Simulates a connection handshake, in which the receiver either identifies the sender or rejects it, and a probe of the RTT. */
	dial(from: SimLinks, to: PeerAddress): void {
		const headers = from.headersTo(to);
		const { timeline } = this.#ports;
		const rtt = this.#delay() + this.#delay() + 2 * this.#distance(from.slot, to.slot);
		timeline.after(rtt, () => {
			if (this.#admitting(from, to, headers) !== null && !this.isCut(to.slot, from.slot) && from.isUp) {
				this.#noticeConnection(from, to.slot);
				from.mailbox.run(() => from.events?.rttMeasured(to.slot, rtt / MILLISECOND));
			}
		});
	}

	/** Closes the connections to a process that has ended. A machine that has lost power closes nothing. */
	closeConnectionsTo(slot: Slot): void {
		for (const other of this.#ports.slots().filter((each) => each !== slot)) {
			this.#noticeLoss(other, slot);
		}
	}

	/** Sends a one-way request, such as POST /raft/handover. */
	notify(from: SimLinks, to: PeerAddress, what: (events: NonNullable<SimLinks['events']>) => void): void {
		this.#request(from, to, (_listener, events) => what(events));
	}

	#request(from: SimLinks, to: PeerAddress, arrived: (listener: SimLinks, events: NonNullable<SimLinks['events']>) => void): void {
		const headers = from.headersTo(to);
		this.#ports.timeline.after(this.#delay(), () => {
			const listener = this.#admitting(from, to, headers);
			listener?.mailbox.run(() => {
				if (listener.events !== null) {
					arrived(listener, listener.events);
				}
			});
		});
	}

	#carry(frame: {
		readonly from: SimLinks;
		readonly to: PeerAddress;
		readonly channel: Channel;
		readonly bytes: Uint8Array;
		readonly headers: IncomingHttpHeaders;
		readonly epoch: number;
	}): void {
		const { from, to, channel, bytes, headers, epoch } = frame;
		const { timeline, counts } = this.#ports;
		const pair = `${from.slot}>${to.slot}`;
		let arrival = Math.max(timeline.now + 20 + this.#delay() + this.#distance(from.slot, to.slot), this.#clogs.get(pair) ?? 0);
		if (this.#plan.inOrder) {
			const link = `${pair}/${channel}`;
			arrival = Math.max(arrival, this.#lastArrival.get(link) ?? 0);
			this.#lastArrival.set(link, arrival);
		}
		timeline.at(arrival, () => {
			const receiver = this.#listener(from, to);
			const isAddressee = receiver !== null && (receiver.epoch === epoch || (this.#plan.outlivesProcess && epoch !== 0));
			const listener = isAddressee ? this.#admitting(from, to, headers) : null;
			if (listener === null) {
				counts.cut++;
				return;
			}
			listener.mailbox.run(() => listener.events?.received(from.slot, copyBytes(bytes)));
		});
	}

	/**
	 * Returns the process that accepts traffic from `from`. Returns null if the link is cut, the process is down, or its roster rejects the sender. A
	 * sender that is rejected as removed is notified, unless the reverse link is cut.
	 */
	#admitting(from: SimLinks, to: PeerAddress, headers: IncomingHttpHeaders): SimLinks | null {
		const listener = this.#listener(from, to);
		if (listener === null || listener.events === null || this.isCut(from.host.side, listener.host.side)) {
			return null;
		}
		const check = listener.check(headers);
		if (check.ok) {
			return this.connections?.admits(listener, from) === false ? null : listener;
		}
		this.#ports.counts.refused++;
		if (check.status === GONE && !this.isCut(listener.slot, from.slot)) {
			this.#ports.timeline.after(this.#delay(), () => from.onRejectedAsRemoved());
		}
		return null;
	}

	#listener(from: SimLinks, to: PeerAddress): SimLinks | null {
		return this.connections !== null ? this.connections.targetOf(from, to.slot) : this.#ports.listenerAt(to.urls[0] ?? '');
	}

	/** A healed network has no long tail, because no leader can stay in office if every twentieth message takes longer than an election timeout. */
	#delay(): number {
		const { dice } = this.#ports;
		const { delayMicroseconds: mean, evenMicroseconds: spread } = this.#plan;
		if (spread > 0) {
			return mean - spread + dice.below(2 * spread);
		}
		return this.isHealed ? 1 + dice.below(mean) : dice.skewed(mean);
	}

	#distance(a: Slot, b: Slot): number {
		return Math.abs((a % SITES) - (b % SITES)) * this.#plan.siteMicroseconds;
	}

	#noticeConnection(from: SimLinks, to: Slot): void {
		if (!from.connected.has(to)) {
			from.connected.add(to);
			const knowsName = this.#ports.linksOf(to)?.knowsNameOf(from.slot) === true;
			from.mailbox.run(() => from.events?.linkUp(to, { knowsName }));
		}
	}

	/** Notifies the sender of a lost connection after a random delay, and then of the result of its redial. */
	#noticeLoss(from: Slot, to: Slot): void {
		const { timeline, dice } = this.#ports;
		timeline.after(dice.skewed(20_000), () => {
			const links = this.#ports.linksOf(from);
			links?.connected.delete(to);
			links?.mailbox.run(() => links.events?.linkDown(to));
			timeline.after(REDIAL + this.#delay(), () => {
				if (links === null || !links.isUp) {
					return;
				}
				if (!this.#ports.slots().includes(to) || this.isCut(from, to)) {
					links.mailbox.run(() => links.events?.unreachable(to));
				} else {
					this.#noticeConnection(links, to);
				}
			});
		});
	}
}
