/**
 * One outgoing connection to a member: dials, writes queued frames, and reconnects with exponential backoff. Only this side sends messages.
 * The other side only responds to probes (empty frames that check liveness and measure the RTT). Driven by outgoing.ts.
 *
 *   waiting --dial--> dialing --upgraded--> up --lost--> waiting
 *
 * While dials fail, the link can instead come up on a connection that the member has opened (reverse/dialer.ts). It then dials once per check, and
 * changes to the direct connection as soon as it gets one to the same process.
 *
 * One write is in flight at a time. Frames that arrive in the meantime wait in the queue, where they can be replaced or dropped.
 */
import type { Duplex } from 'node:stream';
import { assert } from '../../base/assert.ts';
import { copyBytes } from '../../base/bytes.ts';
import { crc32 } from '../../base/crc32.ts';
import { backoffMs } from '../../base/duration.ts';
import { PEER_QUEUE_BYTES_MAX } from '../../base/limits.ts';
import type { Random } from '../../base/random.ts';
import { isExpiring, isWitnessMessage } from '../../protocol/peer-codec.ts';
import { encodePeerFrame, PEER_FRAME_HEADER_BYTES, writeFrameHeader } from '../../protocol/peer-frame.ts';
import type { PeerFeatures } from '../../raft/input.ts';
import { needsReverse } from './admission.ts';
import { type HandshakeHeaders, KNOWN_NAME_HEADER, PROGRESS_HEADER } from './handshake.ts';
import { dialUpgrade, type PeerRefusal, type PeerRequest, type UpgradeRefusal, type UpgradeResult } from './http-client.ts';
import { PROBE, ProbeResponseReader, STORAGE_PROBE } from './probes.ts';
import { NO_DEADLINE, PeerQueue } from './queue.ts';
import type { PeerTiming } from './timing.ts';

export const PEER_PROTOCOL = 'quorate-raft/1';
/** The body of the response with status 410. A proxy can send that status too, so the text is a part of the protocol. */
export const REMOVED_REFUSAL = 'the member has been permanently removed from the cluster';

export interface LinkConnection {
	/** The URL that was dialed, or null for a reverse connection. */
	readonly url: string | null;
	/** The headers that the member sent with the upgrade. */
	readonly headers: HandshakeHeaders;
}

/** Limits the size of one write, so that the frames after it stay in the queue, where they can still be replaced. */
const WRITE_BYTES_MAX = 4 * 2 ** 20;
/** Bodies up to this size are copied into one buffer with their frame header. Larger bodies are written without a copy. */
const COPIED_BYTES_MAX = 4_096;
/** A forwarded proposal of this size delays a probe by half a second at 1 Mbit/s. */
const LARGE_PROPOSAL_BYTES = 64 * 2 ** 10;

export interface PeerLinkOptions {
	readonly timing: PeerTiming;
	readonly random: Random;
	/** Builds the request for the next dial, since headers and URLs can change. `attempt` selects one of the member's URLs. */
	readonly request: (attempt: number) => PeerRequest;
	/** True if the link carries appends, which can delay its probes. */
	readonly isBulk: boolean;
	/** Returns why the process that a dial has reached must not be used, or null. */
	readonly conflictOf: (headers: HandshakeHeaders, url: string) => string | null;
}

export interface PeerLinkEvents {
	up(features: PeerFeatures): void;
	/** These two count the storage probes, which can convict a clone (admission.ts). */
	probeSent(): void;
	responsesReceived(count: number): void;
	/** Called with the RTT when a probe is answered. `cpuWaitMs` is 0 unless the member is starved of CPU. */
	probeAnswered(milliseconds: number, cpuWaitMs: number): void;
	/** Called when a dial gets an HTTP response other than the upgrade, while the link is down. */
	refused(refusal: UpgradeRefusal): void;
	/** Called when the connection is lost (`wasUp` is true) or a dial fails (`wasUp` is false). */
	down(wasUp: boolean, reason: string): void;
	/** Called after `down` if no dial has had an HTTP response since the connection was lost, including one that began after the grace period. */
	unreachable(): void;
	dropped(frames: number): void;
}

type LinkState =
	| { readonly kind: 'waiting'; readonly timer: NodeJS.Timeout }
	| { readonly kind: 'dialing'; readonly cancel: () => void }
	| {
			readonly kind: 'up';
			readonly socket: Duplex;
			readonly connection: LinkConnection;
			/** Cancels the dial that is trying to replace a reverse connection. */
			cancelDial: (() => void) | null;
			isWriting: boolean;
			/** Checks during the current write, since the last response. */
			stuckChecks: number;
			/** Checks since `probedAt`. */
			silentChecks: number;
			/** True if the next write must start with a probe. */
			isProbeDue: boolean;
			isStorageProbeDue: boolean;
			/** When the oldest unanswered probe was written. */
			probedAt: number | null;
	  }
	| { readonly kind: 'closed' };

export class PeerLink {
	readonly #options: PeerLinkOptions;
	readonly #events: PeerLinkEvents;
	readonly #queue = new PeerQueue(PEER_QUEUE_BYTES_MAX);
	#state: LinkState;
	#attempt = 0;
	/** Consecutive failures since the last successful dial, without those in the grace period. */
	#failures = 0;
	/** When the grace period ends. Set from the loss of a connection until the member responds or is reported unreachable. */
	#graceEndsAt: number | null = null;
	#dialError: string | null = null;
	/** When the request of the latest large proposal times out. */
	#largeProposalDeadline = 0;

	constructor(options: PeerLinkOptions, events: PeerLinkEvents) {
		this.#options = options;
		this.#events = events;
		this.#state = this.#dial();
	}

	get isUp(): boolean {
		return this.#state.kind === 'up';
	}

	get connection(): LinkConnection | null {
		return this.#state.kind === 'up' ? this.#state.connection : null;
	}

	get socket(): Duplex | null {
		return this.#state.kind === 'up' ? this.#state.socket : null;
	}

	get isReversed(): boolean {
		return this.connection?.url === null;
	}

	/** Why the last dial failed, or null if it succeeded. Failures in the grace period do not count, so that a clone gains nothing from a reset. */
	get dialError(): string | null {
		return this.#dialError;
	}

	get needsReverse(): boolean {
		return needsReverse(this);
	}

	adoptReverse(socket: Duplex, headers: HandshakeHeaders): void {
		assert(this.needsReverse, 'a reverse connection must not replace a working one');
		this.#stopDialing();
		this.#becomeUp(socket, { url: null, headers });
	}

	/** The age of the outstanding probe, or null if there is none. */
	get unansweredMilliseconds(): number | null {
		return this.#state.kind === 'up' && this.#state.probedAt !== null ? performance.now() - this.#state.probedAt : null;
	}

	send(body: Uint8Array, replaceable: boolean): void {
		if (this.#state.kind !== 'up' && isWitnessMessage(body)) {
			return;
		}
		const parts = frameParts(body);
		const isSentSoon = this.#state.kind === 'up' && !this.#state.isWriting;
		const deadline = isExpiring(body) ? performance.now() + this.#options.timing.requestMilliseconds : NO_DEADLINE;
		if (deadline !== NO_DEADLINE && body.length >= LARGE_PROPOSAL_BYTES) {
			this.#largeProposalDeadline = deadline;
		}
		const dropped = this.#queue.push(isSentSoon ? parts : parts.map(detach), replaceable, deadline);
		if (dropped > 0) {
			this.#events.dropped(dropped);
		}
	}

	/** Writes a due probe and the queued frames, unless a write is in flight. */
	flush(): void {
		const state = this.#state;
		if (state.kind !== 'up' || state.isWriting || (this.#queue.length === 0 && !state.isProbeDue && !state.isStorageProbeDue)) {
			return;
		}
		const now = performance.now();
		const queued = this.#queue.take({ bytesMax: WRITE_BYTES_MAX, now });
		const parts = state.isProbeDue || state.isStorageProbeDue ? [...this.#takeProbes(state, now), ...queued] : queued;
		if (parts.length > 0) {
			this.#write(state, parts);
		}
	}

	/** Sends a probe whose response can convict a clone. */
	probeStorage(): void {
		const state = this.#state;
		if (state.kind === 'up') {
			state.isStorageProbeDue = true;
			this.flush();
		}
	}

	/** Sends a probe to measure the RTT, unless a probe is already in flight. */
	probe(): void {
		const state = this.#state;
		if (state.kind === 'up' && state.probedAt === null) {
			state.isProbeDue = true;
			this.flush();
		}
	}

	/** Called once per probe interval. Timeouts are counted in calls, not elapsed time, so a process keeps its connections after being suspended. */
	check(): void {
		const state = this.#state;
		if (state.kind !== 'up') {
			return;
		}
		const silentChecksMax = this.#silentChecksMax;
		state.silentChecks = state.probedAt === null ? 0 : state.silentChecks + 1;
		state.stuckChecks = state.isWriting ? state.stuckChecks + 1 : 0;
		const isStuck = state.stuckChecks > silentChecksMax;
		if (isStuck || state.silentChecks >= silentChecksMax) {
			this.drop(isStuck ? 'write timed out' : 'probe timed out');
		} else {
			state.isProbeDue = true;
			this.flush();
			this.#maybeReplaceReverse(state);
		}
	}

	/** Dials without waiting for the backoff to end. Called when the member is known to be reachable again. */
	redialNow(): void {
		if (this.#state.kind === 'waiting') {
			clearTimeout(this.#state.timer);
			this.#state = this.#dial();
		}
	}

	/** Closes the connection, if it is up, and reconnects. */
	drop(reason: string): void {
		if (this.#state.kind === 'up') {
			this.#lose(this.#state.socket, reason);
		}
	}

	/** Closes the link permanently. Queued frames are still sent, because they tell a removed member that its removal is committed. */
	close(): void {
		const state = this.#state;
		this.#stopDialing();
		this.#state = { kind: 'closed' };
		if (state.kind === 'up') {
			for (const part of this.#queue.take({ bytesMax: PEER_QUEUE_BYTES_MAX, now: performance.now() })) {
				state.socket.write(part);
			}
			this.#end(state.socket);
		}
	}

	get #silentChecksMax(): number {
		const { silentChecksMax, requestMilliseconds, checkMilliseconds } = this.#options.timing;
		if (this.#options.isBulk) {
			// A member with a longer heartbeat interval reports progress less often.
			const factor = Number(this.connection?.headers[PROGRESS_HEADER]) / checkMilliseconds;
			return factor > 1 ? Math.ceil(silentChecksMax * factor) : silentChecksMax;
		}
		// A control connection gets no reports of progress, so a large proposal may delay its probes for as long as the client waits.
		const isAwaited = performance.now() < this.#largeProposalDeadline;
		return Math.max(silentChecksMax, isAwaited ? Math.ceil(requestMilliseconds / checkMilliseconds) : 0);
	}

	#takeProbes(state: LinkState & { kind: 'up' }, now: number): readonly Uint8Array[] {
		const { isProbeDue, isStorageProbeDue } = state;
		state.isProbeDue = false;
		state.isStorageProbeDue = false;
		if (isProbeDue) {
			state.probedAt ??= now;
		}
		if (isStorageProbeDue) {
			this.#events.probeSent();
		}
		return [...(isProbeDue ? [PROBE] : []), ...(isStorageProbeDue ? [STORAGE_PROBE] : [])];
	}

	#stopDialing(): void {
		const state = this.#state;
		if (state.kind === 'waiting') {
			clearTimeout(state.timer);
		} else if (state.kind === 'dialing') {
			state.cancel();
		} else if (state.kind === 'up') {
			state.cancelDial?.();
		}
	}

	#maybeReplaceReverse(state: LinkState & { kind: 'up' }): void {
		if (!this.isReversed || state.cancelDial !== null) {
			return;
		}
		state.cancelDial = this.#dialNextUrl((result, url) => {
			state.cancelDial = null;
			this.#dialError = result.ok ? null : describeRefusal(result);
			if (result.ok) {
				this.drop('a direct connection replaces the reverse connection');
				this.#stopDialing();
				this.#becomeUp(result.socket, { url, headers: result.headers });
			}
		});
	}

	#end(socket: Duplex): void {
		const timer = setTimeout(() => socket.destroy(), this.#options.timing.closeMilliseconds);
		socket.once('close', () => clearTimeout(timer));
		socket.end();
	}

	#dial(): LinkState {
		// The start of the dial counts, because a busy process may handle an early refusal long after the member is reachable again.
		const isInGrace = this.#graceEndsAt !== null && performance.now() < this.#graceEndsAt;
		return { kind: 'dialing', cancel: this.#dialNextUrl((result, url) => this.#onDialResult(result, url, isInGrace)) };
	}

	/** Returns a function that cancels the dial. Reaching a process that is not admitted counts as reaching none. */
	#dialNextUrl(done: (result: UpgradeResult, url: string) => void): () => void {
		const request = this.#options.request(this.#attempt);
		this.#attempt += 1;
		return dialUpgrade(request, PEER_PROTOCOL, (result) => {
			if (!result.ok) {
				done(result, request.url);
				return;
			}
			const conflict = this.#options.conflictOf(result.headers, request.url);
			if (conflict !== null) {
				result.socket.destroy();
			}
			done(conflict === null ? result : { ok: false, status: null, reason: conflict }, request.url);
		});
	}

	#onDialResult(result: UpgradeResult, url: string, isInGrace: boolean): void {
		assert(this.#state.kind === 'dialing', () => `dial completed in state ${this.#state.kind}`);
		const hasResponse = result.ok || result.status !== null;
		const isUnreachable = this.#graceEndsAt !== null && !hasResponse && !isInGrace;
		if (hasResponse || isUnreachable) {
			this.#graceEndsAt = null;
		}
		if (!result.ok) {
			this.#dialError = isInGrace ? this.#dialError : describeRefusal(result);
			this.#backOff();
			if (hasResponse) {
				this.#events.refused(result);
			}
			this.#events.down(false, describeRefusal(result));
			if (isUnreachable) {
				this.#events.unreachable();
			}
			return;
		}
		this.#dialError = null;
		this.#becomeUp(result.socket, { url, headers: result.headers });
	}

	#becomeUp(socket: Duplex, connection: LinkConnection): void {
		const state = {
			kind: 'up' as const,
			socket,
			connection,
			cancelDial: null,
			isWriting: false,
			stuckChecks: 0,
			silentChecks: 0,
			isProbeDue: false,
			isStorageProbeDue: false,
			probedAt: null as number | null,
		};
		this.#state = state;
		this.#failures = 0;
		// The only incoming data on this connection is probe responses.
		const responses = new ProbeResponseReader();
		socket.on('data', (chunk: Uint8Array) => {
			if (this.#state !== state) {
				return;
			}
			state.silentChecks = 0;
			state.stuckChecks = 0;
			const { probes, storageProbes } = responses.push(chunk);
			if (probes > 0 && state.probedAt !== null) {
				this.#events.probeAnswered(performance.now() - state.probedAt, responses.cpuWaitMs);
				state.probedAt = null;
			}
			if (storageProbes > 0) {
				this.#events.responsesReceived(storageProbes);
			}
		});
		socket.on('end', () => this.#lose(socket, 'connection closed by the peer'));
		socket.on('close', () => this.#lose(socket, 'connection lost'));
		// Clients may have given up while the link was down. The `up` event makes this member resend the proposals that are still wanted.
		this.#queue.expireAll();
		this.#events.up({ knowsName: connection.headers[KNOWN_NAME_HEADER] !== undefined });
		this.flush();
	}

	#lose(socket: Duplex, reason: string): void {
		socket.destroy();
		if (this.#state.kind !== 'up' || this.#state.socket !== socket) {
			return;
		}
		this.#stopDialing();
		if (this.#options.isBulk) {
			// The queued appends follow lost ones, so the member would reject them. Raft resends from the match index.
			this.#queue.clear();
		}
		this.#graceEndsAt = performance.now() + this.#options.timing.graceMilliseconds;
		this.#backOff();
		this.#events.down(true, reason);
	}

	/** Equal jitter: half of the delay is fixed and half is random, so that disconnected members do not redial in lockstep. */
	#backOff(): void {
		const delay = backoffMs(this.#failures, this.#options.timing.backoff);
		this.#failures += this.#graceEndsAt === null ? 1 : 0;
		const half = Math.ceil(delay / 2);
		const timer = setTimeout(() => {
			this.#state = this.#dial();
		}, half + this.#options.random.below(half));
		this.#state = { kind: 'waiting', timer };
	}

	#write(state: LinkState & { kind: 'up' }, parts: readonly Uint8Array[]): void {
		assert(!state.isWriting && parts.length > 0, 'overlapping or empty write');
		const { socket } = state;
		state.isWriting = true;
		const written = (error: Error | null | undefined): void => {
			state.isWriting = false;
			state.stuckChecks = 0;
			if (error) {
				this.#lose(socket, error.message);
			} else if (this.#state === state) {
				this.flush();
			}
		};
		socket.cork();
		for (const [at, part] of parts.entries()) {
			socket.write(part, at === parts.length - 1 ? written : undefined);
		}
		socket.uncork();
	}
}

function describeRefusal({ status, reason }: PeerRefusal): string {
	return status === null ? reason : `${status} ${reason}`;
}

/** Copies a part that is a small slice of a large buffer. Otherwise the queue would keep memory alive that its size limit does not count. */
function detach(part: Uint8Array): Uint8Array {
	return part.length * 2 < part.buffer.byteLength ? copyBytes(part) : part;
}

function frameParts(body: Uint8Array): readonly Uint8Array[] {
	if (body.length <= COPIED_BYTES_MAX) {
		return [encodePeerFrame(body, crc32)];
	}
	const header = new Uint8Array(PEER_FRAME_HEADER_BYTES);
	writeFrameHeader(header, body, crc32);
	return [header, body];
}
