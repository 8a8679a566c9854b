/** Adds up the durations and failures of an API worker's client writes, for the dashboard's history (net/peers/write-history.ts). */
import type { WriteObserver } from '../../base/call-meter.ts';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { GRPC } from '../../base/error-codes.ts';
import { WRITE_METHODS } from '../../protocol/interfaces/metered-methods.ts';
import type { WriteTotals } from '../../protocol/write-history.ts';
import type { ObservedMethod } from './observed-methods.ts';

/** A request that fails with one of these is itself at fault, so it shows nothing about the cluster. As in grpc-go, `internal` means malformed. */
const CLIENT_FAULTS: ReadonlySet<number> = new Set([
	GRPC.invalidArgument,
	GRPC.notFound,
	GRPC.permissionDenied,
	GRPC.failedPrecondition,
	GRPC.outOfRange,
	GRPC.internal,
	GRPC.unauthenticated,
]);
/** The totals are reported this long after a write, so an idle worker has no timer. */
const REPORT_MILLISECONDS = 1_000;

export class WriteMeter implements WriteObserver {
	readonly #report: (totals: WriteTotals) => void;
	#count = 0;
	#sumSeconds = 0;
	#maximumSeconds = 0;
	#failures = 0;

	constructor(report: (totals: WriteTotals) => void) {
		this.#report = report;
	}

	watch(methods: readonly ObservedMethod[]): void {
		for (const { meter } of methods.filter(({ path }) => WRITE_METHODS.has(path))) {
			meter.writes = this;
		}
	}

	ended(status: number, seconds: number): void {
		if (status !== GRPC.ok && CLIENT_FAULTS.has(status)) {
			return;
		}
		if (this.#count + this.#failures === 0) {
			this.#reportLater();
		}
		if (status === GRPC.ok) {
			this.#count += 1;
			this.#sumSeconds += seconds;
		} else {
			this.#failures += 1;
		}
		this.#maximumSeconds = Math.max(this.#maximumSeconds, seconds);
	}

	#reportLater(): void {
		setTimeout(() => {
			this.#report({
				count: this.#count,
				sumMilliseconds: this.#sumSeconds * MILLISECONDS_PER_SECOND,
				maximumMilliseconds: this.#maximumSeconds * MILLISECONDS_PER_SECOND,
				failures: this.#failures,
			});
			this.#count = 0;
			this.#sumSeconds = 0;
			this.#maximumSeconds = 0;
			this.#failures = 0;
		}, REPORT_MILLISECONDS).unref();
	}
}
