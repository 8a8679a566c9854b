/** The incoming streams of all peers (inbound.ts). Counts their frames, and delivers them to the peer actor in order of arrival. */
import type { Duplex } from 'node:stream';
import type { Slot } from '../../base/brand.ts';
import type { Executor } from '../../protocol/interfaces/executor.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { PeerEvents } from '../../protocol/interfaces/peer-links.ts';
import { CHANNEL, type Channel } from '../../protocol/messages.ts';
import type { ProcessId } from './admission.ts';
import { PeerInbound } from './inbound.ts';
import { AppendMeter } from './meters.ts';
import type { Traffic } from './traffic.ts';

export interface InboundSource {
	readonly from: Slot;
	readonly channel: Channel;
	readonly processId: ProcessId;
	readonly isReverse: boolean;
}

export interface InboundStreamsPorts {
	readonly executor: Executor;
	readonly logger: Logger;
	readonly checkStorage: () => Promise<boolean>;
	readonly sampleCpuWait: () => number | null;
	readonly trafficOf: (member: Slot) => Traffic;
	readonly events: () => PeerEvents;
}

export class InboundStreams {
	/** Measures the frames of the bulk streams. */
	readonly appends = new AppendMeter();
	/** True once a peer has connected to this process. */
	wasConnected = false;
	readonly #ports: InboundStreamsPorts;
	/** Keyed by sender and channel. A new connection replaces the old one, which is half-open or soon will be. */
	readonly #streams = new Map<string, InboundSource & { readonly connection: PeerInbound }>();
	/** Frames that have been received but not yet delivered to the subscriber. */
	#arrived: { readonly from: Slot; readonly bodies: readonly Uint8Array[] }[] = [];
	#cpuWaitMs = 0;

	constructor(ports: InboundStreamsPorts) {
		this.#ports = ports;
	}

	/** True if any stream was dialed by a peer. */
	get hasDirect(): boolean {
		return [...this.#streams.values()].some(({ isReverse }) => !isReverse);
	}

	/** Returns null if there is no such stream. */
	kindOf(from: Slot, channel: Channel): 'direct' | 'reverse' | null {
		const stream = this.#streams.get(`${from}/${channel}`);
		return stream === undefined ? null : stream.isReverse ? 'reverse' : 'direct';
	}

	/** Takes over the socket. `head` holds the bytes that arrived with the upgrade request. */
	add(source: InboundSource, socket: Duplex, head: Uint8Array): void {
		const { from, channel } = source;
		const key = `${from}/${channel}`;
		this.wasConnected = true;
		this.#streams.get(key)?.connection.destroy();
		const connection: PeerInbound = new PeerInbound(socket, head, {
			frames: (bodies) => this.#onFrames(from, channel, bodies),
			checkStorage: this.#ports.checkStorage,
			cpuWaitMs: () => this.#cpuWaitMs,
			closed: (fault) => {
				if (this.#streams.get(key)?.connection === connection) {
					this.#streams.delete(key);
				}
				if (fault !== null) {
					this.#ports.trafficOf(from).receivedFailures += 1;
					this.#ports.logger.log('warn', 'closed a faulty connection from a peer', { from, channel, fault });
				}
			},
		});
		this.#streams.set(key, { ...source, connection });
	}

	closeIf(isUnwanted: (source: InboundSource) => boolean): void {
		for (const stream of this.#streams.values()) {
			if (isUnwanted(stream)) {
				stream.connection.destroy();
			}
		}
	}

	/** Called once per probe interval. */
	check(silentChecksMax: number): void {
		this.#cpuWaitMs = this.#ports.sampleCpuWait() ?? 0;
		for (const { channel, connection } of this.#streams.values()) {
			if (channel === CHANNEL.bulk) {
				connection.maybeReportProgress();
			}
			connection.check(silentChecksMax);
		}
	}

	#onFrames(from: Slot, channel: Channel, bodies: readonly Uint8Array[]): void {
		const traffic = this.#ports.trafficOf(from);
		for (const { length } of bodies) {
			traffic.receivedBytes += length;
		}
		if (channel === CHANNEL.bulk) {
			const now = performance.now();
			for (const { length } of bodies) {
				this.appends.note(length, now);
			}
		}
		this.#deliver(from, bodies);
	}

	/** All frames that arrive before the executor runs the delivery are passed on in one batch. */
	#deliver(from: Slot, bodies: readonly Uint8Array[]): void {
		this.#arrived.push({ from, bodies });
		if (this.#arrived.length > 1) {
			return;
		}
		this.#ports.executor.run(() => {
			const events = this.#ports.events();
			const arrived = this.#arrived;
			this.#arrived = [];
			for (const { from: sender, bodies: frames } of arrived) {
				for (const bytes of frames) {
					events.received(sender, bytes);
				}
			}
		});
	}
}
