/**
 * A simulated watcher. It watches a range on one member for as long as the stream lasts, and then resumes on a random member after the last revision
 * that it received. It occasionally requests progress, reads slowly or disconnects. checkers/watch-streams.ts checks what it received.
 */
import Long from 'long';
import type { Slot } from '../../src/base/brand.ts';
import { etcdserverpb } from '../../src/protocol/etcdpb/generated/messages.js';
import { type OpenCall, openCall } from './calls.ts';
import type { ClientWorld } from './client.ts';
import type { Dice } from './dice.ts';
import { bytesOf, kvOf, numberOf } from './history.ts';
import type { WatchPlan } from './plan.ts';
import type { Process } from './process.ts';
import { MILLISECOND } from './timeline.ts';
import type { RecordedStream, SeenEvent, SeenResponse } from './watch-record.ts';

const { WatchRequest, WatchResponse } = etcdserverpb;
const DELETE = 1;
const POLL_INTERVAL = 250 * MILLISECOND;
const BACKOFF = 50 * MILLISECOND;

export class WatchClient {
	readonly #number: number;
	readonly #plan: WatchPlan;
	readonly #world: ClientWorld;
	readonly #dice: Dice;
	readonly #streams: RecordedStream[];
	/** The revision up to which the watcher has received everything, or 0 before it starts. */
	#position = 0;
	#stream: RecordedStream | null = null;
	#call: OpenCall | null = null;
	#process: Process | null = null;
	/** Returns the members that are up to date. Set at the end of the run. */
	#current: (() => readonly Slot[]) | null = null;

	constructor(options: { readonly number: number; readonly plan: WatchPlan; readonly streams: RecordedStream[] }, world: ClientWorld, dice: Dice) {
		this.#number = options.number;
		this.#plan = options.plan;
		this.#streams = options.streams;
		this.#world = world;
		this.#dice = dice;
	}

	begin(): void {
		this.#world.timeline.after(this.#dice.skewed(100 * MILLISECOND), () => this.#poll());
	}

	/** True if the watcher has received everything up to this revision, or started after it. */
	hasReached(revision: number): boolean {
		return this.#position >= revision;
	}

	/** Makes the watcher request progress at every poll, and use only these members. Other members may never learn that they were removed. */
	catchUp(current: () => readonly Slot[]): void {
		this.#current = current;
	}

	get #reachable(): readonly Slot[] {
		return this.#current?.() ?? this.#world.reachable;
	}

	/** Reconnects if the stream or its process is gone. Otherwise it may request progress or disconnect. */
	#poll(): void {
		const { timeline } = this.#world;
		const stream = this.#stream;
		const isConnected =
			stream !== null &&
			this.#process?.isUp === true &&
			this.#world.processOf(stream.member) === this.#process &&
			this.#reachable.includes(stream.member);
		if (!isConnected) {
			this.#leave();
			this.#open();
		} else if (this.#current !== null || this.#dice.oneIn(4)) {
			this.#call?.send(WatchRequest.encode({ progress_request: {} }).finish());
		} else if (this.#dice.percent(this.#plan.leavePercent)) {
			this.#leave();
		}
		timeline.after(this.#dice.between(POLL_INTERVAL / 2, POLL_INTERVAL), () => this.#poll());
	}

	#leave(): void {
		this.#call?.cancel();
		this.#call = null;
		this.#stream = null;
		this.#process = null;
	}

	#open(): void {
		const member = this.#dice.pick(this.#reachable);
		const process = this.#world.processOf(member);
		if (process === null) {
			return;
		}
		const stream = this.#draw(member);
		const workerId = this.#dice.below(process.api.length);
		const call = openCall(process, this.#world.timeline, workerId, '/etcdserverpb.Watch/Watch', {
			message: (bytes) => this.#stream !== stream || this.#onResponse(stream, bytes),
			ended: () => {
				if (this.#stream === stream) {
					this.#leave();
				}
			},
		});
		this.#stream = stream;
		this.#call = call;
		this.#process = process;
		this.#streams.push(stream);
		const create = {
			key: bytesOf(stream.key),
			range_end: bytesOf(stream.rangeEnd),
			start_revision: Long.fromNumber(stream.start),
			filters: [...(stream.noPut ? [0] : []), ...(stream.noDelete ? [1] : [])],
			prev_kv: stream.previous,
			progress_notify: this.#dice.oneIn(2),
		};
		call.send(WatchRequest.encode({ create_request: create as never }).finish());
	}

	/** Chooses the parameters of a new stream. It either resumes, or starts at the current, a past or a future revision. */
	#draw(member: Slot): RecordedStream {
		const { seen } = this.#world.requests;
		const isWide = this.#number === 0 || this.#dice.oneIn(2);
		const begins = [0, Math.max(1, seen - this.#dice.below(40)), 1, seen + this.#dice.below(5)];
		const previous = this.#streams.findLast(({ client }) => client === this.#number);
		return {
			client: this.#number,
			member,
			key: previous?.key ?? (isWide ? 'k' : 'k0'),
			rangeEnd: previous?.rangeEnd ?? (isWide ? 'm' : ''),
			start: this.#position > 0 ? this.#position + 1 : this.#dice.pick(begins),
			noPut: this.#dice.oneIn(10),
			noDelete: this.#dice.oneIn(10),
			previous: this.#dice.oneIn(3),
			seen: [],
		};
	}

	#onResponse(stream: RecordedStream, bytes: Uint8Array): boolean {
		const response = WatchResponse.decode(bytes);
		if (response.canceled && numberOf(response.compact_revision) === 0 && this.#world.plan.auth.isEnabled) {
			this.#world.logins.failed('root', response.cancel_reason);
			this.#leave();
			return true;
		}
		const seen = seenOf(response);
		stream.seen.push(seen);
		switch (seen.kind) {
			case 'created':
				// A watch without a start revision must receive everything after the revision at which it was created.
				this.#position = stream.start === 0 ? seen.revision : stream.start - 1;
				break;
			case 'events':
				this.#position = Math.max(this.#position, seen.events.at(-1)?.revision ?? 0);
				break;
			case 'progress':
				this.#position = Math.max(this.#position, seen.revision);
				break;
			case 'compacted':
				this.#position = seen.compactRevision - 1;
				this.#world.timeline.after(BACKOFF, () => {
					if (this.#stream === stream) {
						this.#leave();
					}
				});
				break;
		}
		const isSlow = this.#dice.percent(this.#plan.slowPercent);
		if (isSlow) {
			const call = this.#call;
			this.#world.timeline.after(this.#dice.skewed(100 * MILLISECOND), () => call?.drained());
		}
		return !isSlow;
	}
}

export function seenOf(response: ReturnType<typeof WatchResponse.decode>): SeenResponse {
	const revision = numberOf(response.header?.revision);
	if (response.canceled) {
		return { kind: 'compacted', compactRevision: numberOf(response.compact_revision) };
	}
	if (response.created) {
		return { kind: 'created', revision };
	}
	const events = (response.events ?? []).map(
		({ type, kv, prev_kv }): SeenEvent => ({
			revision: numberOf(kv?.mod_revision),
			isDelete: type === DELETE,
			kv: kvOf(kv ?? {}),
			previous: prev_kv ? kvOf(prev_kv) : null,
		}),
	);
	return events.length > 0 ? { kind: 'events', revision, events } : { kind: 'progress', revision };
}
