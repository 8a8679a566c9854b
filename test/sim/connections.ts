/**
 * The control connections of a run with clones: handshakes, reverse connections, probes and their timeouts. They determine which process receives a
 * member's traffic. The product's own rules (src/net/peers/admission.ts) decide which process is admitted, and which is a clone.
 */
import type { Slot } from '../../src/base/brand.ts';
import { needsReverse, PeerAdmission } from '../../src/net/peers/admission.ts';
import type { PeerAddress } from '../../src/protocol/interfaces/peer-links.ts';
import type { SimLinks } from './links.ts';
import type { Network } from './network.ts';
import { MILLISECOND, type Timeline } from './timeline.ts';

export interface ConnectionPorts {
	readonly timeline: Timeline;
	readonly network: Network;
	readonly counts: { reverseConnections: number };
	listenerOf(member: PeerAddress): SimLinks | null;
	/** Called before a peer admits the process. Returns false if the process has been destroyed instead. */
	mayEnter(process: SimLinks): boolean;
	/** Called when a process has received a refusal from a peer that has seen it running beside its member. */
	seenBesideMember(process: SimLinks): void;
}

interface Connection {
	readonly target: SimLinks;
	readonly isReverse: boolean;
	probes: number;
	/** The number of the latest probe that has had a response. */
	answered: number;
	silentChecks: number;
	/** For each process that was refused during this connection, the value of `probes` at its first refusal. */
	readonly refused: Map<SimLinks, number>;
}

interface Link {
	readonly admission: PeerAdmission;
	connection: Connection | null;
	dialError: string | null;
}

/** Ten times as frequent as the product's checks, so that connections also time out in short partitions. */
const CHECK = 100 * MILLISECOND;
const SILENT_CHECKS_MAX = 8;
const GONE = 410;

export class Connections {
	readonly #ports: ConnectionPorts;
	readonly #links = new WeakMap<SimLinks, Map<Slot, Link>>();

	constructor(ports: ConnectionPorts) {
		this.#ports = ports;
	}

	begin(process: SimLinks): void {
		this.#links.set(process, new Map());
		const check = (): void => {
			for (const peer of process.isUp ? process.others : []) {
				this.#check(process, peer);
			}
			if (process.isUp) {
				this.#ports.timeline.after(CHECK, check);
			}
		};
		this.#ports.timeline.after(MILLISECOND, check);
	}

	targetOf(from: SimLinks, to: Slot): SimLinks | null {
		const target = this.#link(from, to).connection?.target;
		return target?.isUp === true ? target : null;
	}

	admits(judge: SimLinks, process: SimLinks): boolean {
		return this.#link(judge, process.slot).admission.judge(String(process.epoch)) === 'admitted' && this.#ports.mayEnter(process);
	}

	#link(from: SimLinks, to: Slot): Link {
		return this.#links.get(from).getOrInsertComputed(to, () => ({ admission: new PeerAdmission(), connection: null, dialError: null }));
	}

	#check(from: SimLinks, to: PeerAddress): void {
		const link = this.#link(from, to.slot);
		if (link.connection !== null && ++link.connection.silentChecks > SILENT_CHECKS_MAX) {
			link.connection = null;
			link.admission.setIncumbent(null);
		}
		const { connection } = link;
		if (connection !== null) {
			this.#probe(from, link, connection);
		}
		if (connection === null || connection.isReverse) {
			this.#dial(from, to, link);
		} else if (this.targetOf(connection.target, from.slot) !== from) {
			this.#dialReverse(from, to, connection.target);
		}
	}

	#probe(from: SimLinks, link: Link, connection: Connection): void {
		const { network } = this.#ports;
		const number = ++connection.probes;
		link.admission.probeSent();
		network.carryPacket(from, connection.target, () =>
			network.carryPacket(connection.target, from, () => {
				if (link.connection === connection && number > connection.answered) {
					// As on TCP, the earlier responses arrive first.
					link.admission.responsesReceived(number - connection.answered);
					connection.answered = number;
					connection.silentChecks = 0;
				}
			}),
		);
	}

	#dial(from: SimLinks, to: PeerAddress, link: Link): void {
		const listener = this.#ports.listenerOf(to);
		link.dialError = 'no response yet';
		if (listener === null) {
			return;
		}
		this.#request(from, to, listener, () =>
			this.#ports.network.carryPacket(listener, from, () => {
				if (link.connection?.isReverse !== false && this.admits(from, listener)) {
					link.dialError = null;
					connect(link, listener, false);
				}
			}),
		);
	}

	#dialReverse(from: SimLinks, to: PeerAddress, listener: SimLinks): void {
		this.#request(from, to, listener, () => {
			const link = this.#link(listener, from.slot);
			if (needsReverse({ isUp: link.connection !== null, dialError: link.dialError })) {
				this.#ports.counts.reverseConnections++;
				connect(link, from, true);
			}
		});
	}

	/** Sends an upgrade request. Calls `accepted` when the listener accepts it, and otherwise delivers the refusal. */
	#request(from: SimLinks, to: PeerAddress, listener: SimLinks, accepted: () => void): void {
		const { network } = this.#ports;
		const headers = from.headersTo(to);
		network.carryPacket(from, listener, () => {
			const check = listener.check(headers);
			if (!check.ok) {
				network.carryPacket(listener, from, () => check.status === GONE && from.onRejectedAsRemoved());
			} else if (this.admits(listener, from)) {
				accepted();
			} else {
				this.#refuse(listener, from);
			}
		});
	}

	#refuse(judge: SimLinks, process: SimLinks): void {
		const { admission, connection } = this.#link(judge, process.slot);
		const verdict = admission.judge(String(process.epoch));
		// The simulator keeps its own evidence, so that a product that detects nothing cannot pass.
		const isSeen = connection !== null && connection.answered > connection.refused.getOrInsertComputed(process, () => connection.probes);
		this.#ports.network.carryPacket(judge, process, () => {
			if (isSeen) {
				this.#ports.seenBesideMember(process);
			}
			if (verdict === 'clone') {
				process.host.onCloneVerdict();
			}
		});
	}
}

function connect(link: Link, target: SimLinks, isReverse: boolean): void {
	link.connection = { target, isReverse, probes: 0, answered: 0, silentChecks: 0, refused: new Map() };
	link.admission.setIncumbent(String(target.epoch));
}
