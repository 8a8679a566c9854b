/**
 * Pauses bulk work, such as a snapshot or a compaction, while the machine's CPUs are saturated. A low thread priority is not enough: much of the
 * work runs in the kernel and on shared threads. The signal is Linux's pressure stall information (PSI). Without it, nothing is paused.
 */
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { LeakyBucket } from '../../base/leaky-bucket.ts';
import type { Executor } from '../../protocol/interfaces/executor.ts';

/** All times are in milliseconds. */
export interface CpuThrottlePorts {
	now(): number;
	sleep(milliseconds: number): Promise<void>;
	/** The total time for which runnable threads have waited for a CPU, or null if it is unknown. */
	stalled(): number | null;
}

/** The CPUs count as saturated if threads waited for more than this fraction of a sample. */
const SATURATED = 0.6;
const SAMPLE_MILLISECONDS = 20;
/** Pauses take at most this fraction of the time, so that the work also finishes on a machine that is always saturated. */
const PAUSED_SHARE_MAX = 2 / 3;
/** Work that has used less than its share of pauses may exceed the share by this much, to outlast a burst of requests. */
const BURST_MILLISECONDS = 300;
/** After this long without a step, the next step begins a new job. */
const JOB_GAP_MILLISECONDS = 1_000;

const PRESSURE_PATH = '/proc/pressure/cpu';
const MACHINE: CpuThrottlePorts = { now: () => performance.now(), sleep, stalled: existsSync(PRESSURE_PATH) ? readStalled : () => null };

export class CpuThrottle {
	readonly #ports: CpuThrottlePorts;
	readonly #paused = new LeakyBucket({ max: Number.POSITIVE_INFINITY, perSecond: PAUSED_SHARE_MAX * MILLISECONDS_PER_SECOND });
	#sampledAt = Number.NEGATIVE_INFINITY;
	#stalled: number | null = null;

	constructor(ports: CpuThrottlePorts = MACHINE) {
		this.#ports = ports;
	}

	/** Must be awaited between the steps of the work. Resolves within about a second. */
	async giveWay(): Promise<void> {
		let now = this.#ports.now();
		if (now - this.#sampledAt > JOB_GAP_MILLISECONDS) {
			// A job starts without the allowance for a burst, which would delay a short job by many times its duration.
			this.#paused.add(BURST_MILLISECONDS - this.#paused.at(now), now);
			this.#samplePressure(now);
		}
		if (now - this.#sampledAt < SAMPLE_MILLISECONDS / 2) {
			return;
		}
		while (this.#samplePressure(now) > SATURATED && this.#paused.at(now) < BURST_MILLISECONDS) {
			const began = now;
			await this.#ports.sleep(SAMPLE_MILLISECONDS);
			now = this.#ports.now();
			this.#paused.add(now - began, began);
		}
	}

	#samplePressure(now: number): number {
		const [before, milliseconds] = [this.#stalled, now - this.#sampledAt];
		this.#stalled = this.#ports.stalled();
		this.#sampledAt = now;
		return before === null || this.#stalled === null ? 0 : (this.#stalled - before) / milliseconds;
	}
}

/** Returns an executor that treats each task as one step of bulk work. */
export function throttleExecutor(executor: Executor): Executor {
	const throttle = new CpuThrottle();
	return { run: (work) => void throttle.giveWay().then(() => executor.run(work)) };
}

function readStalled(): number | null {
	try {
		const microseconds = /^some .* total=(\d+)/.exec(readFileSync(PRESSURE_PATH, 'latin1'))?.[1];
		return microseconds === undefined ? null : Number(microseconds) / 1_000;
	} catch {
		return null;
	}
}
