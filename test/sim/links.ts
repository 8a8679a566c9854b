/**
 * The PeerLinks of a simulated process. The product's own roster decides which peers are admitted and where they are, and the simulated network
 * carries the frames.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { Slot } from '../../src/base/brand.ts';
import { ETCD_API_VERSION } from '../../src/base/version.ts';
import { KNOWN_NAME_HEADER } from '../../src/net/peers/handshake.ts';
import { type PeerCheck, PeerRoster } from '../../src/net/peers/roster.ts';
import { peerTiming } from '../../src/net/peers/timing.ts';
import type { LeaseRequest, LeaseResponse } from '../../src/protocol/interfaces/leader-leases.ts';
import type { OutgoingSnapshot, PeerAddress, PeerEvents, PeerLinks } from '../../src/protocol/interfaces/peer-links.ts';
import { CHANNEL, type Channel, type PeerStats } from '../../src/protocol/messages.ts';
import type { MemberProgress } from '../../src/raft/member-progress.ts';
import type { PeerResponse } from '../../src/state/members/joining.ts';
import { CLUSTER_ID } from './bootstrap.ts';
import type { Mailbox } from './mailbox.ts';
import type { Network } from './network.ts';
import type { StoreDisk } from './store-disk.ts';
import { MILLISECOND, type Timeline } from './timeline.ts';

/** The machine and the data directory on which a process runs. */
export interface Host {
	readonly isClone: boolean;
	/** The marker in the data directory (src/raft/abstention.ts). */
	readonly isAbstaining: boolean;
	/** The member whose side this machine is on in a partition. */
	readonly side: Slot;
	/** Called when a peer refuses the process as a clone. */
	onCloneVerdict(): void;
}

export interface LocalEndpoint {
	readonly slot: Slot;
	/** This member's ID in hex. */
	readonly id: string;
	readonly urls: readonly string[];
	/** Identifies the process. Frames addressed to an earlier process are usually lost. */
	readonly epoch: number;
	readonly mailbox: Mailbox;
	readonly disk: StoreDisk;
	readonly timeline: Timeline;
	readonly host: Host;
	isUp(): boolean;
}

/** The same timeout as in src/net/peers/wiring.ts. */
const REQUEST_TIMEOUT_MILLISECONDS = 400;
const DIAL_MILLISECONDS = 500;
const LEASES_MILLISECONDS = 2_000;
const REMOVAL_GRACE = peerTiming(100).exitDelayMilliseconds * MILLISECOND;

export class SimLinks implements PeerLinks {
	readonly requestTimeoutMicroseconds = REQUEST_TIMEOUT_MILLISECONDS * MILLISECOND;
	readonly leasesMicroseconds = LEASES_MILLISECONDS * MILLISECOND;
	readonly #local: LocalEndpoint;
	readonly #network: Network;
	readonly #roster: PeerRoster;
	events: PeerEvents | null = null;
	/** The peers whose connection was last reported as established. */
	readonly connected = new Set<Slot>();
	/** The peers to dial. `#headers` caches the handshake headers for each. */
	#others = new Map<Slot, PeerAddress>();
	readonly #headers = new Map<string, IncomingHttpHeaders>();
	#queue: { readonly to: PeerAddress; readonly channel: Channel; readonly bytes: Uint8Array }[] = [];
	readonly #snapshots = new Set<Slot>();
	#isLeaving = false;

	constructor(local: LocalEndpoint, network: Network) {
		this.#local = local;
		this.#network = network;
		const { id: selfId, slot: selfSlot, urls: advertiseUrls } = local;
		this.#roster = new PeerRoster({ selfId, selfSlot, advertiseUrls, clusterId: CLUSTER_ID, versionText: ETCD_API_VERSION }, () =>
			this.#refreshPeers(),
		);
		this.#dial();
		network.connections?.begin(this);
	}

	get slot(): Slot {
		return this.#local.slot;
	}

	get epoch(): number {
		return this.#local.epoch;
	}

	get host(): Host {
		return this.#local.host;
	}

	get isUp(): boolean {
		return this.#local.isUp();
	}

	get others(): Iterable<PeerAddress> {
		return this.#others.values();
	}

	get mailbox(): Mailbox {
		return this.#local.mailbox;
	}

	get disk(): StoreDisk {
		return this.#local.disk;
	}

	/** Dials all peers periodically, as the product redials lost or refused connections. */
	#dial(): void {
		this.#local.timeline.after(DIAL_MILLISECONDS * MILLISECOND, () => {
			if (this.#local.isUp()) {
				for (const address of this.#others.values()) {
					this.#network.dial(this, address);
				}
				this.#dial();
			}
		});
	}

	/** This member's response to GET /members. */
	get membersResponse(): PeerResponse {
		const members = this.#roster.members.map(({ id, slot, name, urls, isLearner }) => ({ id, slot, name, peerUrls: urls, learner: isLearner }));
		return { url: this.#local.urls[0] ?? '', report: { clusterId: this.#roster.clusterId ?? '', members } };
	}

	knowsNameOf(slot: Slot): boolean {
		return KNOWN_NAME_HEADER in this.#roster.headersAbout(this.#others.get(slot)?.id ?? '');
	}

	check(headers: IncomingHttpHeaders): PeerCheck {
		return this.#roster.check(headers);
	}

	headersTo(to: PeerAddress): IncomingHttpHeaders {
		let headers = this.#headers.get(to.id);
		if (headers === undefined) {
			headers = Object.fromEntries(Object.entries(this.#roster.headersTo(to)).map(([name, value]) => [name.toLowerCase(), value]));
			this.#headers.set(to.id, headers);
		}
		return headers;
	}

	/** Called when a peer rejects this member as removed. */
	onRejectedAsRemoved(): void {
		if (this.#local.isUp()) {
			this.#leave();
		}
	}

	subscribe(events: PeerEvents): void {
		this.events = events;
	}

	setMembers(clusterId: string, members: readonly PeerAddress[], removed: readonly string[]): void {
		// As in peers/removal-exit.ts, a member learns of its own removal from its peers. The roster changes only once the round is released.
		this.mailbox.whenReleased(() => {
			this.#roster.replace(clusterId, members, removed);
			this.#refreshPeers();
		});
	}

	send(to: Slot, channel: Channel, _replaceable: boolean, bytes: Uint8Array): void {
		const address = this.#others.get(to);
		if (address !== undefined) {
			this.#queue.push({ to: address, channel, bytes });
		}
	}

	sendReport(to: Slot, bytes: Uint8Array): void {
		this.send(to, CHANNEL.control, false, bytes);
	}

	flush(): void {
		const queue = this.#queue;
		if (queue.length > 0) {
			this.#queue = [];
			this.mailbox.whenReleased(() => {
				for (const { to, channel, bytes } of queue) {
					this.#network.transmit(this, to, channel, bytes);
				}
			});
		}
	}

	/** Does nothing, because a simulated file is written in one step. */
	sendSnapshotPrefix(): void {}

	cancelSnapshotPrefix(): void {}

	sendSnapshot(file: OutgoingSnapshot, done: (ok: boolean) => void): void {
		const address = this.#others.get(file.to);
		if (address === undefined || this.#snapshots.has(file.to)) {
			this.disk.files.delete(file.path);
			this.mailbox.run(() => done(false));
			return;
		}
		this.#snapshots.add(file.to);
		this.#network.sendSnapshot(this, address, file, (ok) => {
			this.#snapshots.delete(file.to);
			done(ok);
		});
	}

	/** Does nothing, because the checkers compare the stores. */
	fetchHashes(): void {}

	callInReverse(): void {}

	/** Returns empty statistics, which the simulator never reads. */
	stats(): PeerStats {
		const none = { count: 0, messagesPerSecond: 0, bytesPerSecond: 0 };
		return { sent: none, received: none, members: [] };
	}

	noteWrites(): void {}

	rttHistory(): [] {
		return [];
	}

	discardSnapshot(path: string): void {
		this.disk.files.delete(path);
	}

	fetchProgress(to: PeerAddress, done: (progress: readonly MemberProgress[] | null) => void): void {
		this.#network.fetchProgress(this, to, done);
	}

	requestLeases(to: PeerAddress, request: LeaseRequest, done: (response: LeaseResponse | null) => void): void {
		this.#network.requestLeases(this, to, request, done);
	}

	notify(to: PeerAddress, what: (events: PeerEvents) => void): void {
		this.#network.notify(this, to, what);
	}

	#refreshPeers(): void {
		this.#others = new Map(this.#roster.others.map((address) => [address.slot, address]));
		this.#headers.clear();
	}

	/** Reports the removal after a grace period, as in peers/removal-exit.ts. */
	#leave(): void {
		if (!this.#isLeaving) {
			this.#isLeaving = true;
			this.#local.timeline.after(REMOVAL_GRACE, () => {
				if (this.#local.isUp()) {
					this.mailbox.run(() => this.events?.removed());
				}
			});
		}
	}
}
