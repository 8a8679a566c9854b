/** Collects the latencies of one kind of request at one member. */
import { quantile } from '../../../base/quantile.ts';
import { GRPC, RpcError } from '../../../clients/library/rpc-error.ts';
import { textOfError } from '../session.ts';
import { BATCHES, type Row } from './result.ts';

export class Series {
	/** The number of requests that took longer than the limit or did not succeed. */
	misses = 0;
	readonly #limitMs: number;
	/** A request that did not succeed is infinitely slow. If it were left out, an outage would improve the percentiles. */
	readonly #latencies: number[] = [];
	/** When each of these requests was scheduled. */
	readonly #seconds: number[] = [];
	readonly #maxBySecond: number[] = [];
	#failed = 0;
	#unanswered = 0;
	#firstError: string | null = null;

	constructor(limitMs: number | null) {
		this.#limitMs = limitMs ?? Number.MAX_VALUE;
	}

	/** `second` is the scheduled start of the request, in seconds since the start of the step. */
	record({ second, milliseconds }: { readonly second: number; readonly milliseconds: number }): void {
		this.#latencies.push(milliseconds);
		this.#seconds.push(second);
		const whole = Math.floor(second);
		this.#maxBySecond[whole] = Math.max(this.#maxBySecond[whole] ?? 0, milliseconds);
		this.misses += milliseconds > this.#limitMs ? 1 : 0;
	}

	recordError(second: number, error: unknown): void {
		const isUnanswered = error instanceof RpcError && error.code === GRPC.deadlineExceeded;
		this.#unanswered += isUnanswered ? 1 : 0;
		this.#failed += isUnanswered ? 0 : 1;
		this.#firstError ??= textOfError(error);
		this.record({ second, milliseconds: Number.POSITIVE_INFINITY });
	}

	figures(): Omit<Row, 'member' | 'request'> {
		const sorted = this.#latencies.toSorted(ascending);
		const batches = this.#batches();
		const at = (share: number): number | null => rounded(quantile(sorted, share));
		return {
			requests: sorted.length,
			failed: this.#failed,
			unanswered: this.#unanswered,
			min: at(0),
			mean: rounded(sorted.reduce((sum, each) => sum + each, 0) / sorted.length),
			p50: at(0.5),
			p90: at(0.9),
			p99: at(0.99),
			max: at(1),
			maxBySecond: Array.from(this.#maxBySecond, (each) => rounded(each ?? 0)),
			batches: { p50: batches.map((each) => rounded(quantile(each, 0.5))), p99: batches.map((each) => rounded(quantile(each, 0.99))) },
			firstError: this.#firstError,
		};
	}

	/** Divides the latencies into equal parts by their scheduled start, and sorts each part. */
	#batches(): readonly (readonly number[])[] {
		const order = [...this.#seconds.keys()].sort((a, b) => (this.#seconds[a] ?? 0) - (this.#seconds[b] ?? 0));
		const latencies = order.map((i) => this.#latencies[i] ?? 0);
		const count = Math.min(BATCHES, latencies.length);
		const startOf = (batch: number): number => Math.floor((batch * latencies.length) / count);
		return Array.from({ length: count }, (_, batch) => latencies.slice(startOf(batch), startOf(batch + 1)).sort(ascending));
	}
}

/** The difference of two infinite latencies would be NaN. */
function ascending(a: number, b: number): number {
	return a === b ? 0 : a - b;
}

/** Rounds to microseconds. Returns null for a value that JSON cannot represent. */
export function rounded(milliseconds: number): number | null {
	return Number.isFinite(milliseconds) ? Number(milliseconds.toFixed(3)) : null;
}
