/** One system under `bench -- disk`: a cluster with an aged store on throttled volumes, and the measurement of the Kubernetes mix on it. */
import { readFileSync, statfsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import type { Point } from '../../src/admin/ctl/bench/svg-plot.ts';
import type { Command, TimedRequest } from '../../test/support/loads/driver.ts';
import { usageOf } from '../../test/support/processes/usage.ts';
import type { BenchMember } from '../harness/member.ts';
import type { Measured } from '../harness/results.ts';
import { megabytesOf } from '../harness/sample.ts';
import type { Session } from '../harness/session.ts';
import type { DeviceCounts, DiskLimit, Volume } from '../harness/volume.ts';

export interface DiskRun extends Measured {
	/** The longest request of each second, in milliseconds. */
	readonly timeline?: readonly Point[];
}

export type Pace = Pick<Command, 'rate' | 'clients'>;

const MIX: Command = { mode: 'mix', pageSize: 0, keepsHistory: true };
/** Each round of the aging rewrites a quarter of the objects, and then compacts. */
const AGING = { rounds: 4, revisions: 6_250 };
const AGING_CLIENTS = 48;
const SETTLE_MS = 3_000;
const POLL_MS = 50;
const STALL_REPORT = 'storage is stalled';

export class Subject {
	readonly name: string;
	readonly session: Session;
	readonly volumes: readonly Volume[];
	#compactedAt = 0;

	constructor(session: Session) {
		this.name = session.name;
		this.session = session;
		this.volumes = session.cluster.volumes;
	}

	/** Ages the store, leaves this many revisions for the first compaction, and waits until these writes have reached the disk. */
	async prepare(history: number): Promise<void> {
		await this.#age();
		await this.writeHistory(history);
		await pause(SETTLE_MS);
	}

	/** Scatters the store's free pages, as a long life does. */
	async #age(): Promise<void> {
		await this.session.driver.run({ mode: 'fill-mix' });
		for (let round = 0; round < AGING.rounds; round++) {
			await this.writeHistory(AGING.revisions);
			await this.session.member.compact({ physical: true });
		}
		this.#compactedAt = performance.now();
	}

	/** Runs the mix at full speed for this many revisions. */
	async writeHistory(revisions: number, member: BenchMember = this.session.member): Promise<void> {
		const goal = (await member.revision()) + revisions;
		await this.session.runDuring({ ...MIX, clients: AGING_CLIENTS }, async () => {
			while ((await member.revision()) < goal) {
				await pause(POLL_MS);
			}
		});
	}

	throttle(limit: DiskLimit): void {
		for (const volume of this.volumes) {
			volume.throttle('write', limit);
		}
	}

	async untilCompactionIsDue(intervalSeconds: number): Promise<void> {
		await pause(Math.max(0, this.#compactedAt + 1_000 * intervalSeconds - performance.now()));
	}

	/** Keeps the last two seconds, so that the watches of the mix are not canceled. */
	async compact(): Promise<void> {
		this.#compactedAt = performance.now();
		const { member } = this.session;
		const revision = await member.revision();
		await pause(2_000);
		await member.compact({ revision, physical: false });
	}

	/** The space in use on the first member's volume. */
	get diskBytes(): number {
		const { blocks, bfree, bsize } = statfsSync(this.volumes[0]?.directory ?? '');
		return (blocks - bfree) * bsize;
	}

	/** The largest anonymous memory of a member, in MB. */
	get memory(): number {
		return megabytesOf(Math.max(...this.session.cluster.pids.map((pid) => usageOf([pid]).anonymousMiB)));
	}

	/** Returns a function that gives the mean count of a volume since this call. */
	startCounting(): (what: keyof DeviceCounts) => number {
		const before = this.volumes.map((volume) => volume.counts());
		return (what) => this.volumes.reduce((sum, volume, i) => sum + volume.counts()[what] - (before[i]?.[what] ?? 0), 0) / before.length;
	}

	/** Measures the mix for as long as `work` takes. */
	async measure(pace: Pace, work: () => Promise<unknown>): Promise<DiskRun> {
		const leader = await this.session.cluster.leader();
		const termOf = async (): Promise<number> => Number((await leader.status()).raftTerm);
		const before = { term: await termOf(), stalls: this.#stallReports };
		const counted = this.startCounting();
		const { write, requests, seconds, errors, timeline = [] } = await this.session.runDuring({ ...MIX, ...pace, hasTimeline: true }, work);
		const figures = {
			throughput: requests / seconds,
			writeP50: write.p50,
			writeP99: write.p99,
			max: write.max,
			time: 1_000 * seconds,
			deviceWrites: counted('writes') / seconds,
			deviceBytes: counted('writtenBytes') / 1e6 / seconds,
			failures: Object.values(errors).reduce((sum, count) => sum + count, 0),
			elections: (await termOf()) - before.term,
			stalls: this.#stallReports - before.stalls,
		};
		return { figures, errors, timeline: longestBySecond(timeline) };
	}

	get #stallReports(): number {
		return this.session.cluster.members.reduce((sum, { log }) => sum + readFileSync(log, 'utf8').split(STALL_REPORT).length - 1, 0);
	}
}

function longestBySecond(requests: readonly TimedRequest[]): readonly Point[] {
	const first = requests.reduce((least, [due]) => Math.min(least, due), Number.POSITIVE_INFINITY);
	const longest = new Map<number, number>();
	for (const [due, latency] of requests) {
		const second = Math.floor((due - first) / 1e6);
		longest.set(second, Math.max(longest.get(second) ?? 0, latency / 1_000));
	}
	return [...longest].sort(([a], [b]) => a - b);
}
