/**
 * HTTP/2 flood protection. A connection has one leaky bucket for each kind of overhead frame, and is closed with ENHANCE_YOUR_CALM if a bucket
 * overflows. Each response frame exempts a few of the client's overhead frames, so a well-behaved client is not counted even under full load.
 */
import { type BucketLimits, LeakyBucket } from '../../base/leaky-bucket.ts';
import {
	H2_BOMB_RESETS,
	H2_CANCELS_BURST,
	H2_CANCELS_PER_SECOND,
	H2_CONTROL_FRAMES_BURST,
	H2_CONTROL_FRAMES_PER_SECOND,
	H2_CREDIT_MAX,
	H2_CREDIT_PER_RESPONSE_FRAME,
	H2_RESETS_BURST,
	H2_RESETS_PER_SECOND,
	H2_RESIZES_PER_CONTROL_FRAME,
	H2_TINY_FRAME_BYTES,
	H2_TINY_FRAMES_BURST,
	H2_TINY_FRAMES_PER_SECOND,
} from '../../base/limits.ts';
import { H2_ERROR, H2ConnectionError } from './frames.ts';

/** As in grpc-go, a ping counts as a strike if it arrives within this time of the previous ping and no response was sent in between. */
const PING_MILLISECONDS_MIN = 5_000;
const PING_STRIKES_MAX = 2;

/** Returns a function that counts frames, and throws once they exceed the limits. */
function limiter(reason: string, limits: BucketLimits): (now: number, count?: number) => void {
	const bucket = new LeakyBucket(limits);
	return (now, count = 1) => {
		if (!bucket.add(count, now)) {
			throw new H2ConnectionError(H2_ERROR.enhanceYourCalm, reason);
		}
	};
}

export class FloodGuard {
	/** The arrival time of the data being parsed, in milliseconds. */
	now = 0;
	readonly #resets = limiter('too_many_resets', { max: H2_RESETS_BURST, perSecond: H2_RESETS_PER_SECOND });
	readonly #cancels = limiter('too_many_resets', { max: H2_CANCELS_BURST, perSecond: H2_CANCELS_PER_SECOND });
	readonly #controls = limiter('too_many_control_frames', { max: H2_CONTROL_FRAMES_BURST, perSecond: H2_CONTROL_FRAMES_PER_SECOND });
	readonly #tinyFrames = limiter('too_many_tiny_frames', { max: H2_TINY_FRAMES_BURST, perSecond: H2_TINY_FRAMES_PER_SECOND });
	readonly #pingMillisecondsMin: number;
	#pingedAt = Number.NEGATIVE_INFINITY;
	#strikes = 0;
	/** True if a response frame was sent since the last ping. */
	#hasResponded = false;
	/** The number of overhead frames that the client may still send without being counted. */
	#credit = 0;

	/** If `pingMillisecondsMin` is 0, pings are limited only like other control frames. */
	constructor(pingMillisecondsMin = PING_MILLISECONDS_MIN) {
		this.#pingMillisecondsMin = pingMillisecondsMin;
	}

	/** Counts a stream that the server reset because of a client error, or that the client reset before sending a message (CVE-2023-44487). */
	reset(): void {
		this.#resets(this.now);
	}

	/** Counts a call that the client canceled. The limit is high, because a canceled call costs the server no more than a completed one. */
	cancel(): void {
		if (!this.#takeCredit()) {
			this.#cancels(this.now);
		}
	}

	/** Counts an HPACK bomb (a header block that expands excessively). The reset of its stream is counted separately. */
	bomb(): void {
		this.#resets(this.now, H2_BOMB_RESETS - 1);
	}

	/** Counts a SETTINGS frame, which requires an ACK. */
	settings(): void {
		this.#controls(this.now);
	}

	/** Counts PRIORITY frames, unknown frames, and frames that arrive on a recently closed stream (RFC 9113, 5.1). */
	control(): void {
		if (!this.#takeCredit()) {
			this.#controls(this.now);
		}
	}

	/** Counts a SETTINGS change that resizes the windows of `streams` streams. */
	resized(streams: number): void {
		this.#controls(this.now, streams / H2_RESIZES_PER_CONTROL_FRAME);
	}

	/** Counts a DATA frame that carries very few bytes and does not complete a message. */
	tinyFrame(): void {
		if (!this.#takeCredit()) {
			this.#tinyFrames(this.now);
		}
	}

	/** Counts a WINDOW_UPDATE if its increment is below H2_TINY_FRAME_BYTES. */
	window(increment: number): void {
		if (increment > 0 && increment < H2_TINY_FRAME_BYTES) {
			this.control();
		}
	}

	/** A ping after a response is not counted, because gRPC clients may send one ping per response to measure the RTT. */
	ping(): void {
		if (this.#hasResponded) {
			this.#hasResponded = false;
			this.#strikes = 0;
			this.#pingedAt = this.now;
			return;
		}
		this.#controls(this.now);
		if (this.now - this.#pingedAt < this.#pingMillisecondsMin) {
			this.#strikes += 1;
		}
		this.#pingedAt = this.now;
		if (this.#strikes > PING_STRIKES_MAX) {
			throw new H2ConnectionError(H2_ERROR.enhanceYourCalm, 'too_many_pings');
		}
	}

	responseFrameSent(): void {
		this.#hasResponded = true;
		this.#credit = Math.min(H2_CREDIT_MAX, this.#credit + H2_CREDIT_PER_RESPONSE_FRAME);
	}

	#takeCredit(): boolean {
		if (this.#credit === 0) {
			return false;
		}
		this.#credit -= 1;
		return true;
	}
}
