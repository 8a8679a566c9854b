/** Collects the latencies of one kind of request at one member. */
import { quantile } from '../../../base/quantile.ts';
import { GRPC, RpcError } from '../../../clients/library/rpc-error.ts';
import { textOfError } from '../session.ts';
import type { Row } from './result.ts';

export class Series {
	/** The number of requests that took longer than the limit or did not succeed. */
	misses = 0;
	readonly #limitMs: number;
	/** A request that did not succeed is infinitely slow. If it were left out, an outage would improve the percentiles. */
	readonly #latencies: number[] = [];
	readonly #maxBySecond: number[] = [];
	#failed = 0;
	#unanswered = 0;
	#firstError: string | null = null;

	constructor(limitMs: number | null) {
		this.#limitMs = limitMs ?? Number.MAX_VALUE;
	}

	/** `second` is the second of the step in which the request was scheduled. */
	record({ second, milliseconds }: { readonly second: number; readonly milliseconds: number }): void {
		this.#latencies.push(milliseconds);
		this.#maxBySecond[second] = Math.max(this.#maxBySecond[second] ?? 0, milliseconds);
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
		const sorted = this.#latencies.toSorted((a, b) => (a === b ? 0 : a - b));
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
			firstError: this.#firstError,
		};
	}
}

/** Rounds to microseconds. Returns null for a value that JSON cannot represent. */
export function rounded(milliseconds: number): number | null {
	return Number.isFinite(milliseconds) ? Number(milliseconds.toFixed(3)) : null;
}
