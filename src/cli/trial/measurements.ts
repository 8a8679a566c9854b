/** Measures whether the copy keeps up with etcd's writes, and how long a write takes. */
import { randomBytes } from 'node:crypto';
import { createHistogram, type Histogram } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import type { Copy } from './copy.ts';
import { counted, type Progress } from './progress.ts';
import type { Replay } from './replay.ts';
import type { TrialSource } from './source.ts';

export interface LiveWrites {
	readonly seconds: number;
	/** The revisions that etcd created in that time. */
	readonly revisions: number;
	/** Those that the copy still lacked LAG_MILLISECONDS_MAX later. */
	readonly revisionsBehind: number;
}

export interface Latency {
	/** `synthetic` if etcd had too few writes. */
	readonly of: 'replayed' | 'synthetic';
	readonly writes: number;
	readonly medianMilliseconds: number;
	readonly p99Milliseconds: number;
}

interface Durations {
	readonly catchUpMillisecondsMax: number;
	readonly milliseconds: number;
}

interface FollowPorts {
	readonly source: Pick<TrialSource, 'status' | 'metrics'>;
	readonly copy: Pick<Copy, 'compact'>;
	readonly replay: Pick<Replay, 'revision' | 'latency'>;
	readonly progress: Progress;
}

/** A copy has kept up if it gets etcd's current revision within this time. */
const LAG_MILLISECONDS_MAX = 2_000;
/** The measurement starts with a smaller lag, so that the backlog does not distort the latency. */
const CAUGHT_UP_MILLISECONDS = 200;
const POLL_MILLISECONDS = 20;
const METRICS_MILLISECONDS = 5_000;
export const LATENCY_WRITES_MIN = 100;
const SYNTHETIC_VALUE_BYTES = 1_000;
const NANOSECONDS_PER_MILLISECOND = 1e6;

export async function followWrites({ catchUpMillisecondsMax, milliseconds }: Durations, ports: FollowPorts): Promise<LiveWrites> {
	const { source, replay, progress } = ports;
	const waitUntil = makeWait(ports);
	await catchUp(performance.now() + catchUpMillisecondsMax, waitUntil, ports);

	const advance = progress.step("Replaying etcd's live writes", counted('s'));
	const first = (await source.status()).revision;
	const startedAt = performance.now();
	const elapsedSeconds = (): number => (performance.now() - startedAt) / MILLISECONDS_PER_SECOND;
	replay.latency.reset();
	await waitUntil(startedAt + milliseconds, () => {
		advance(elapsedSeconds(), milliseconds / MILLISECONDS_PER_SECOND);
		return false;
	});
	const last = (await source.status()).revision;
	const seconds = elapsedSeconds();
	await waitUntil(performance.now() + LAG_MILLISECONDS_MAX, () => replay.revision >= last);
	return { seconds, revisions: last - first, revisionsBehind: Math.max(0, last - replay.revision) };
}

type Wait = (deadline: number, isDone: () => boolean) => Promise<void>;

/** While it waits, the function repeats etcd's compactions, so that both stores hold the same history. Only etcd's metrics reveal them. */
function makeWait({ source, copy }: FollowPorts): Wait {
	let polledAt = Number.NEGATIVE_INFINITY;
	return async (deadline, isDone) => {
		while (!isDone() && performance.now() < deadline) {
			await pause(POLL_MILLISECONDS);
			if (performance.now() - polledAt >= METRICS_MILLISECONDS) {
				const { compactRevision } = await source.metrics();
				// The last revision is left for the physical compaction that precedes the measurement of the sizes.
				await copy.compact((compactRevision ?? 0) - 1, { physical: false });
				polledAt = performance.now();
			}
		}
	};
}

async function catchUp(deadline: number, waitUntil: Wait, { source, replay, progress }: FollowPorts): Promise<void> {
	const advance = progress.step('Catching up with etcd', counted('revisions'));
	const first = replay.revision;
	while (performance.now() < deadline) {
		const { revision } = await source.status();
		const seenAt = performance.now();
		await waitUntil(deadline, () => {
			advance(replay.revision - first, revision - first);
			return replay.revision >= revision;
		});
		if (performance.now() - seenAt <= CAUGHT_UP_MILLISECONDS) {
			return;
		}
	}
}

/** Changes the copy, so it must follow the comparison. The first half of the writes is a warm-up. */
export async function measureSyntheticWrites(copy: Copy): Promise<Latency> {
	const histogram = createHistogram();
	for (let i = 0; i < 2 * LATENCY_WRITES_MIN; i++) {
		const put = { key: Buffer.from(`trial/${i}`), value: randomBytes(SYNTHETIC_VALUE_BYTES) };
		const startedAt = process.hrtime.bigint();
		await copy.write([{ request_put: put }]);
		if (i >= LATENCY_WRITES_MIN) {
			histogram.record(process.hrtime.bigint() - startedAt);
		}
	}
	return latencyOf('synthetic', histogram);
}

export function latencyOf(of: Latency['of'], histogram: Histogram): Latency {
	return {
		of,
		writes: histogram.count,
		medianMilliseconds: histogram.percentile(50) / NANOSECONDS_PER_MILLISECOND,
		p99Milliseconds: histogram.percentile(99) / NANOSECONDS_PER_MILLISECOND,
	};
}
