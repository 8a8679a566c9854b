/** The cases of `bench -- disk`. A case has one cluster for each system, on which its steps run in order. */
import { setTimeout as pause } from 'node:timers/promises';
import { Caller } from '../cases/caller.ts';
import { FULL_LOAD_CLIENTS } from '../harness/loads.ts';
import { secondsOf } from '../harness/session.ts';
import type { DiskLimit } from '../harness/volume.ts';
import type { DiskRun, Pace, Subject } from './subject.ts';

type Step = (subject: Subject) => Promise<DiskRun>;

export interface DiskCase {
	readonly members: number;
	readonly limit: DiskLimit | null;
	readonly memoryBytes?: number;
	/** The revisions that the first compaction finds. */
	readonly history?: number;
	readonly steps: Readonly<Record<string, Step>>;
}

export const SLOW: DiskLimit = { iops: 500, bytesPerSecond: 100e6 };
export const USUAL: DiskLimit = { iops: 3_000, bytesPerSecond: 125e6 };
const LIGHT: Pace = { rate: 100 };
const FULL: Pace = { clients: FULL_LOAD_CLIENTS };
/** The share of the mix's requests that are writes. */
const WRITE_SHARE = 0.85;

export const CASES = {
	'one-member': { members: 1, limit: SLOW, ...steady({ rate: 100, seconds: 60, cycles: 1 }) },
	'three-members': { members: 3, limit: SLOW, ...steady({ rate: 100, seconds: 60, cycles: 1 }) },
	'3000-iops': { members: 1, limit: USUAL, ...steady({ rate: 500, seconds: 15, cycles: 2 }) },
	'twenty-minutes': { members: 3, limit: SLOW, ...steady({ rate: 100, seconds: 300, cycles: 4 }) },
	maintenance: { members: 3, limit: SLOW, steps: { backup, defragmentation, 'catch-up': catchUp } },
	overload: { members: 1, limit: SLOW, memoryBytes: 2 ** 30, steps: { mix: compacting(FULL, { seconds: 15, cycles: 3 }) } },
	'near-quota': { members: 1, limit: SLOW, steps: { mix: nearQuota } },
	quiet: { members: 1, limit: SLOW, steps: { mix: quiet, idle } },
	'no-limit': {
		members: 1,
		limit: null,
		steps: {
			'physical compaction': compactPhysically,
			'kill at 10/s': restartAfterKill({ rate: 10 }, 19),
			'kill at 500/s': restartAfterKill({ rate: 500 }, 4),
			'kill at full load': restartAfterKill(FULL, 4),
		},
	},
	reboot: { members: 1, limit: SLOW, steps: { 'first list': listAfterReboot } },
} as const satisfies Readonly<Record<string, DiskCase>>;

interface Cycles {
	/** The compaction interval. */
	readonly seconds: number;
	readonly cycles: number;
}

function steady({ rate, ...cycles }: Cycles & { readonly rate: number }): Pick<DiskCase, 'history' | 'steps'> {
	return { history: WRITE_SHARE * rate * cycles.seconds, steps: { mix: compacting({ rate }, cycles) } };
}

/** Each cycle begins with a compaction of the previous cycle's history. */
export function compacting(pace: Pace, { seconds, cycles }: Cycles): Step {
	return async (subject) => {
		const notes: string[] = [];
		await subject.untilCompactionIsDue(seconds);
		const run = await subject.measure(pace, async () => {
			for (let cycle = 1; cycle <= cycles; cycle++) {
				await subject.compact().catch((error: unknown) => notes.push(`ERRORS 1: ${String(error)}`));
				await subject.untilCompactionIsDue(seconds);
				notes.push(`after ${cycle * seconds} s: ${await describeState(subject)}`);
			}
		});
		return { ...run, notes };
	};
}

async function describeState({ session: { member }, diskBytes, memory }: Subject): Promise<string> {
	const metrics = await (await fetch(`${member.clientUrl}/metrics`)).text();
	const read = (name: string): number => Number(new RegExp(`^${name} (.+)$`, 'm').exec(metrics)?.[1]);
	const used = Math.round(read('etcd_mvcc_db_total_size_in_use_in_bytes') / 1e6);
	const sweeps = read('etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count');
	return `${used} MB in use, ${Math.round(diskBytes / 1e6)} MB on disk, ${Math.round(memory)} MB of memory, ${sweeps} sweeps completed`;
}

async function backup(subject: Subject): Promise<DiskRun> {
	const caller = new Caller((await subject.session.cluster.leader()).clientUrl);
	return subject.measure(LIGHT, () => caller.snapshot());
}

/** All members defragment at once, so that the quorum cannot hide it. */
function defragmentation(subject: Subject): Promise<DiskRun> {
	return subject.measure(LIGHT, () => Promise.all(subject.session.cluster.members.map((member) => member.call('maintenance/defragment'))));
}

/** The follower misses so many entries that it needs a snapshot. */
async function catchUp(subject: Subject): Promise<DiskRun> {
	const { session } = subject;
	const leader = await session.cluster.leader();
	const follower = await session.cluster.follower();
	await session.connect(session.endpoints.filter((endpoint) => endpoint !== follower.endpoint));
	await follower.stop();
	await session.driver.run({ mode: 'put-each', prefix: '/missed/', keys: 30_000, valueBytes: 8, clients: FULL_LOAD_CLIENTS });
	await pause(5_000);
	const missed = await leader.revision();
	const run = await subject.measure(LIGHT, async () => {
		follower.launch();
		await follower.until('caught up', async () => (await follower.revision()) > missed, 200);
	});
	await follower.untilLogged(subject.name.startsWith('etcd') ? 'applied snapshot' : 'installing a snapshot', 200);
	await session.connect();
	return run;
}

/** Restarts the member with a quota that its store fills to 90 %. */
async function nearQuota(subject: Subject): Promise<DiskRun> {
	const { member } = subject.session;
	const quotaBytes = Math.round(Number((await member.status()).dbSizeInUse) / 0.9);
	await member.stop();
	member.launch([`--quota-backend-bytes=${quotaBytes}`]);
	await member.untilHealthy();
	await subject.session.connect();
	return compacting(LIGHT, { seconds: 30, cycles: 3 })(subject);
}

function quiet(subject: Subject): Promise<DiskRun> {
	return subject.measure({ rate: 10 }, () => pause(60_000));
}

/** The first pause lets the file system commit its journal. */
async function idle(subject: Subject): Promise<DiskRun> {
	const seconds = 10;
	await pause(10_000);
	const counted = subject.startCounting();
	await pause(1_000 * seconds);
	return { figures: { deviceWrites: counted('writes') / seconds } };
}

async function compactPhysically(subject: Subject): Promise<DiskRun> {
	await subject.writeHistory(25_000);
	return subject.measure(LIGHT, () => subject.session.member.compact({ physical: true }));
}

function restartAfterKill(pace: Pace, seconds: number): Step {
	return async (subject) => {
		const { member } = subject.session;
		await subject.measure(pace, () => pause(1_000 * seconds));
		await member.kill();
		const ready = await secondsOf(() => member.start().then(() => member.put()));
		await subject.session.connect();
		return { figures: { ready } };
	};
}

/** This is the only step that also limits reads. */
async function listAfterReboot(subject: Subject): Promise<DiskRun> {
	const { session, volumes } = subject;
	await session.member.stop();
	for (const volume of volumes) {
		volume.remount();
		volume.throttle('read', SLOW);
	}
	const counted = subject.startCounting();
	const ready = await secondsOf(() => session.member.start());
	await session.connect();
	const pods = { key: Buffer.from('/registry/pods/'), range_end: Buffer.from('/registry/pods0') };
	const list = await secondsOf(() => new Caller(session.member.clientUrl).range(pods));
	return { figures: { ready, list }, notes: [`${counted('reads')} device reads`] };
}
