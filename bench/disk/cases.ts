/** The cases of `bench -- disk`. Each has an aged store on volumes. */
import { setTimeout as pause } from 'node:timers/promises';
import { Caller } from '../cases/caller.ts';
import { FULL_LOAD_CLIENTS } from '../harness/loads.ts';
import type { Measured } from '../harness/results.ts';
import { type Session, secondsOf } from '../harness/session.ts';
import type { DiskLimit } from '../harness/volume.ts';
import type { Case, Step } from '../runner/case.ts';
import { age, type Cycles, compacting, measureMix, mixFor, type Pace, SLOW, startCounting, throttled, USUAL, writeHistory } from './mix.ts';

const LIGHT: Pace = { rate: 100 };
const FULL: Pace = { clients: FULL_LOAD_CLIENTS };
const AGED = { systems: ['own', 'etcd'], volume: {}, prepare: age() };

export const CASES = {
	'one-member': steady(SLOW, { rate: 100, seconds: 60, cycles: 1 }),
	'three-members': { ...steady(SLOW, { rate: 100, seconds: 60, cycles: 1 }), members: 3 },
	'3000-iops': steady(USUAL, { rate: 500, seconds: 15, cycles: 2 }),
	'twenty-minutes': { ...steady(SLOW, { rate: 100, seconds: 300, cycles: 4 }), members: 3 },
	maintenance: {
		...AGED,
		members: 3,
		steps: { backup: throttled(SLOW, backup), defragmentation: throttled(SLOW, defragmentation), 'catch-up': throttled(SLOW, catchUp) },
	},
	overload: { ...AGED, volume: { memoryBytes: 2 ** 30 }, steps: { mix: throttled(SLOW, compacting(FULL, { seconds: 15, cycles: 3 })) } },
	'near-quota': { ...AGED, steps: { mix: throttled(SLOW, nearQuota) } },
	quiet: { ...AGED, steps: { mix: throttled(SLOW, mixFor({ rate: 10 }, 60)), idle: throttled(SLOW, idle) } },
	'no-limit': {
		...AGED,
		steps: {
			'physical-compaction': compactPhysically,
			'kill-at-10': restartAfterKill(mixFor({ rate: 10 }, 19)),
			'kill-at-500': restartAfterKill(mixFor({ rate: 500 }, 4)),
			'kill-at-full-load': restartAfterKill(mixFor(FULL, 4)),
		},
	},
	reboot: { ...AGED, steps: { 'first-list': throttled(SLOW, listAfterReboot) } },
} as const satisfies Readonly<Record<string, Case>>;

function steady(limit: DiskLimit, { rate, ...cycles }: Cycles & { readonly rate: number }): Case {
	return { ...AGED, prepare: age({ rate, seconds: cycles.seconds }), steps: { mix: throttled(limit, compacting({ rate }, cycles)) } };
}

async function backup(session: Session): Promise<Measured> {
	const caller = new Caller((await session.cluster.leader()).clientUrl);
	return measureMix(session, LIGHT, () => caller.snapshot());
}

/** All members defragment at once, so that the quorum cannot hide it. */
function defragmentation(session: Session): Promise<Measured> {
	return measureMix(session, LIGHT, () => Promise.all(session.cluster.members.map((member) => member.call('maintenance/defragment'))));
}

/** The follower misses so many entries that it needs a snapshot. */
async function catchUp(session: Session): Promise<Measured> {
	const leader = await session.cluster.leader();
	const follower = await session.cluster.follower();
	await session.connect(session.endpoints.filter((endpoint) => endpoint !== follower.endpoint));
	await follower.stop();
	await session.driver.run({ mode: 'put-each', prefix: '/missed/', keys: 30_000, valueBytes: 8, clients: FULL_LOAD_CLIENTS });
	await pause(5_000);
	const missed = await leader.revision();
	const measured = await measureMix(session, LIGHT, async () => {
		follower.launch();
		await follower.until('caught up', async () => (await follower.revision()) > missed, 200);
	});
	await follower.untilLogged(session.name.startsWith('etcd') ? 'applied snapshot' : 'installing a snapshot', 200);
	return measured;
}

/** Restarts the member with a quota that its store fills to 90 %. */
async function nearQuota(session: Session, scale: number): Promise<Measured> {
	const { member } = session;
	const quotaBytes = Math.round(Number((await member.status()).dbSizeInUse) / 0.9);
	await member.stop();
	member.launch([`--quota-backend-bytes=${quotaBytes}`]);
	await member.untilHealthy();
	await session.connect();
	return compacting(LIGHT, { seconds: 30, cycles: 3 })(session, scale);
}

/** The first pause lets the file system commit its journal. */
async function idle(session: Session, scale: number): Promise<Measured> {
	const seconds = 10 * scale;
	await pause(1_000 * seconds);
	const counted = startCounting(session);
	await pause(1_000 * seconds);
	return { figures: { deviceWrites: counted('writes') / seconds } };
}

async function compactPhysically(session: Session, scale: number): Promise<Measured> {
	await writeHistory(session, 25_000 * scale);
	return measureMix(session, LIGHT, () => session.member.compact({ physical: true }));
}

function restartAfterKill(load: Step): Step {
	return async (session, scale) => {
		const { member } = session;
		await load(session, scale);
		await member.kill();
		return { figures: { ready: await secondsOf(() => member.start().then(() => member.put())) } };
	};
}

/** This is the only step that also limits reads. */
async function listAfterReboot(session: Session): Promise<Measured> {
	await session.member.stop();
	for (const volume of session.cluster.volumes) {
		volume.remount();
		volume.throttle('read', SLOW);
	}
	const counted = startCounting(session);
	const ready = await secondsOf(() => session.member.start());
	await session.connect();
	const pods = { key: Buffer.from('/registry/pods/'), range_end: Buffer.from('/registry/pods0') };
	const list = await secondsOf(() => new Caller(session.member.clientUrl).range(pods));
	return { figures: { ready, list, deviceReads: counted('reads') } };
}
