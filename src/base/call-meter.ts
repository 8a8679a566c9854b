/** Raw counters for the calls of one gRPC method. server/grpc/call-metrics.ts exports them as Prometheus metrics. */
import { Histogram } from './histogram.ts';
import type { OutcomeTimes } from './metric.ts';

/** gRPC status codes are 0 to 16 (base/error-codes.ts). */
const CODES_COUNT = 17;
/** Limits the number of distinct client API versions that become label values, because a client can send any string. */
const VERSIONS_MAX = 16;
const OTHER_VERSIONS = 'other';
/** Prometheus's default duration buckets, which go-grpc-prometheus uses. */
const SECONDS_BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] as const;

/** Observes every call that takes at least `floorSeconds`, and a sample of the faster calls. */
export interface CallObserver {
	readonly floorSeconds: number;
	/** How many more of the faster calls the observer wants to sample. */
	readonly samples: number;
	/** Called only for unary calls. */
	ended(meter: CallMeter, request: Uint8Array, call: EndedCall): void;
}

/** Observes the end of every client write. */
export interface WriteObserver {
	/** `status` is the gRPC status code. */
	ended(status: number, seconds: number): void;
}

export interface EndedCall {
	readonly seconds: number;
	/** The gRPC status code. */
	readonly status: number;
	readonly responseBytes: number;
	readonly remoteAddress: string;
	metadata(name: string): string | null;
}

export class CallMeter {
	watch: CallObserver | null = null;
	/** Set if the method writes keys. */
	writes: WriteObserver | null = null;
	started = 0;
	messagesReceived = 0;
	bytesReceived = 0;
	messagesSent = 0;
	bytesSent = 0;
	/** Indexed by gRPC status code. */
	readonly handled: number[] = new Array<number>(CODES_COUNT).fill(0);
	/** Call durations. */
	readonly seconds = new Histogram(SECONDS_BOUNDS);
	readonly versions = new Map<string, number>();
	/** Additional histograms that record the same durations with different buckets. */
	readonly times: readonly OutcomeTimes[];

	constructor(times: readonly OutcomeTimes[] = []) {
		this.times = times;
	}

	begin(version: string): void {
		this.started += 1;
		const known = this.versions.get(version);
		if (known !== undefined || this.versions.size < VERSIONS_MAX) {
			this.versions.set(version, (known ?? 0) + 1);
		} else {
			this.versions.set(OTHER_VERSIONS, (this.versions.get(OTHER_VERSIONS) ?? 0) + 1);
		}
	}

	received(bytes: number): void {
		this.messagesReceived += 1;
		this.bytesReceived += bytes;
	}

	sent(bytes: number): void {
		this.messagesSent += 1;
		this.bytesSent += bytes;
	}

	isObserved(seconds: number): boolean {
		return this.watch !== null && (seconds >= this.watch.floorSeconds || this.watch.samples > 0);
	}

	/** An out-of-range code is counted as 2 (UNKNOWN). `mayWrite` is false for a transaction without a write, and for an oversized request. */
	end(code: number, seconds: number, mayWrite = true): void {
		const at = code < this.handled.length ? code : 2;
		this.handled[at] = (this.handled[at] as number) + 1;
		this.seconds.observe(seconds);
		if (mayWrite) {
			this.writes?.ended(at, seconds);
		}
		for (const times of this.times) {
			times.observe(at === 0, seconds);
		}
	}
}
