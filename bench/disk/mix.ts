/** The Kubernetes mix without lists on a cluster with volumes: ages the store, and measures the mix together with the devices' counts. */
import { readFileSync, statfsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { must } from '../../src/base/assert.ts';
import { fetchMetrics, figure } from '../../test/support/clients/metrics-text.ts';
import type { Command } from '../../test/support/loads/driver.ts';
import { usageOf } from '../../test/support/processes/usage.ts';
import type { BenchMember } from '../harness/member.ts';
import type { Measured } from '../harness/results.ts';
import { megabytesOf, sum } from '../harness/sample.ts';
import type { Session } from '../harness/session.ts';
import type { DeviceCounts, DiskLimit } from '../harness/volume.ts';
import type { Step } from '../runner/case.ts';

export type Pace = Pick<Command, 'rate' | 'clients'>;

export interface Cycles {
	/** The compaction interval. */
	readonly seconds: number;
	readonly cycles: number;
}

export const SLOW: DiskLimit = { iops: 500, bytesPerSecond: 100e6 };
export const USUAL: DiskLimit = { iops: 3_000, bytesPerSecond: 125e6 };
const MIX: Command = { mode: 'mix', pageSize: 0, keepsHistory: true };
/** The share of the mix's requests that are writes. */
const WRITE_SHARE = 0.85;
/** Each round of the aging rewrites a quarter of the objects, and then compacts. */
const AGING = { rounds: 4, revisions: 6_250 };
const AGING_CLIENTS = 48;
const SETTLE_MS = 3_000;
const POLL_MS = 50;
const STALL_REPORT = 'storage is stalled';

/**
 * Scatters the store's free pages, as a long life does. It then leaves the history of one interval for the first compaction, and waits until that
 * interval has passed. quorate paces a sweep by the time since the previous compaction, so the first one would otherwise be many times too fast.
 */
export function age({ rate, seconds }: { readonly rate: number; readonly seconds: number } = { rate: 0, seconds: 0 }): Step<void> {
	return async (session, scale) => {
		await session.driver.run({ mode: 'fill-mix' });
		for (let round = 0; round < AGING.rounds; round++) {
			await writeHistory(session, AGING.revisions * scale);
			await session.member.compact({ physical: true });
		}
		const written = writeHistory(session, WRITE_SHARE * rate * seconds * scale).then(() => pause(SETTLE_MS));
		await Promise.all([written, pause(1_000 * seconds * scale)]);
	};
}

/** Runs the mix at full speed for this many revisions. */
export async function writeHistory(session: Session, revisions: number): Promise<void> {
	const { member } = session;
	const goal = (await member.revision()) + revisions;
	await session.runDuring({ ...MIX, clients: AGING_CLIENTS }, async () => {
		while ((await member.revision()) < goal) {
			await pause(POLL_MS);
		}
	});
}

/** The limit stays after the step. */
export function throttled(limit: DiskLimit, step: Step): Step {
	return (session, scale) => {
		for (const volume of session.cluster.volumes) {
			volume.throttle('write', limit);
		}
		return step(session, scale);
	};
}

export function mixFor(pace: Pace, seconds: number): Step {
	return (session, scale) => measureMix(session, pace, () => pause(1_000 * seconds * scale));
}

/** Each cycle begins with a compaction of the previous cycle's history. */
export function compacting(pace: Pace, { seconds, cycles }: Cycles): Step {
	return async (session, scale) => {
		const notes: string[] = [];
		const measured = await measureMix(session, pace, async () => {
			for (let cycle = 1; cycle <= cycles; cycle++) {
				const compacted = compact(session.member).catch((error: unknown) => notes.push(`ERRORS 1: ${String(error)}`));
				await Promise.all([compacted, pause(1_000 * seconds * scale)]);
				notes.push(`after cycle ${cycle}: ${await describeState(session)}`);
			}
		});
		return { ...measured, notes };
	};
}

/** Measures the mix for as long as `work` takes. */
export async function measureMix(session: Session, pace: Pace, work: () => Promise<unknown>): Promise<Measured> {
	const stallsBefore = stallReportsOf(session);
	const counted = startCounting(session);
	const { write, requests, seconds, errors } = await session.runDuring({ ...MIX, ...pace }, work);
	const figures = {
		throughput: requests / seconds,
		writeP50: write.p50,
		writeP99: write.p99,
		max: write.max,
		time: 1_000 * seconds,
		deviceWrites: counted('writes') / seconds,
		deviceBytes: counted('writtenBytes') / 1e6 / seconds,
		stalls: stallReportsOf(session) - stallsBefore,
	};
	return { figures, errors };
}

/** Returns a function that gives the mean count of a volume since this call. */
export function startCounting({ cluster: { volumes } }: Session): (what: keyof DeviceCounts) => number {
	const before = volumes.map((volume) => volume.counts());
	return (what) => sum(volumes.map((volume, i) => volume.counts()[what] - (before[i]?.[what] ?? 0))) / volumes.length;
}

/** Keeps the last two seconds, so that the watches of the mix are not canceled. */
async function compact(member: BenchMember): Promise<void> {
	const revision = await member.revision();
	await pause(2_000);
	await member.compact({ revision, physical: false });
}

/** Has the store and the volume of the first member, and the largest anonymous memory of any member. */
async function describeState({ member, cluster }: Session): Promise<string> {
	const metrics = await fetchMetrics(member.clientUrl);
	const used = Math.round(figure(metrics, 'etcd_mvcc_db_total_size_in_use_in_bytes') / 1e6);
	const sweeps = figure(metrics, 'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count');
	const { blocks, bfree, bsize } = statfsSync(must(cluster.volumes[0], 'a volume').directory);
	const onDisk = Math.round(((blocks - bfree) * bsize) / 1e6);
	const memory = Math.round(megabytesOf(Math.max(...cluster.pids.map((pid) => usageOf([pid]).anonymousMiB))));
	return `${used} MB in use, ${onDisk} MB on disk, ${memory} MB of memory, ${sweeps} sweeps completed`;
}

function stallReportsOf({ cluster }: Session): number {
	return sum(cluster.members.map(({ log }) => readFileSync(log, 'utf8').split(STALL_REPORT).length - 1));
}
