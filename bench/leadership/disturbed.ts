/**
 * The cases in which the leader's machine is lost after a disturbance that could mislead automatic tuning. They are meant to be compared with
 * --tuning=off. The same member is lost each time, so that the clients' watches and sessions can stay on the other two.
 */
import { resolve } from 'node:path';
import { must } from '../../src/base/assert.ts';
import { eventually } from '../../test/support/eventually.ts';
import { type Fault as DiskFault, DiskFaults } from '../../test/support/storage/disk-faults.ts';
import type { BenchMember } from '../harness/member.ts';
import { atMost, audit, countOf, merged, wrongWatchers } from './evaluate.ts';
import { cutOff, describeFailovers, type Failover, type Fault, failOver, PAUSE } from './failover.ts';
import { LOSSY, slowDownRetransmissions } from './noise.ts';
import { type Case, type Context, type Evaluate, hold, type Load, type Trial, withTrial } from './trial.ts';

interface Scene {
	readonly trial: Trial;
	readonly survivors: readonly BenchMember[];
	/** The disks of the member that will be lost, and of one survivor. */
	readonly disks: Readonly<Record<'leader' | 'follower', DiskFaults>>;
}

interface Disturbance {
	readonly about: string;
	readonly hasPackets?: boolean;
	/** The default is PAUSE. */
	readonly fault?: Fault;
	/** Runs before each failover. It may return a function that ends the disturbance after the failover. */
	begin(scene: Scene): Promise<(() => void) | null>;
}

const FSYNC_SECONDS = 3;
const SLOW_FSYNC: DiskFault = { kind: 'delay', calls: ['flush'], part: '/journal/', argument: 1_000 * FSYNC_SECONDS };
const HANG_SECONDS = 5;
const LOSS_SECONDS = 10;
const THROTTLE = { periodMs: 100, runningMs: 20, seconds: 2 };
/** They are granted one after the other, so that a failover meets them at different times between two renewals. */
const SESSIONS = 18;
const BETWEEN_SESSIONS_SECONDS = 0.1;

const DISTURBANCES: Readonly<Record<string, Disturbance>> = {
	'after-slow-fsync': {
		about: 'the leader is paused after a follower had one fsync of 3 s',
		begin: ({ disks }) => disturbDisk(disks.follower, SLOW_FSYNC, { active: 0, after: FSYNC_SECONDS }),
	},
	'after-hung-disk': {
		about: 'the leader is paused after its disk hung for 5 s',
		begin: ({ disks }) => disturbDisk(disks.leader, { kind: 'hang', calls: ['flush'] }, { active: HANG_SECONDS, after: 1 }),
	},
	'after-loss': {
		about: 'the leader is cut off at 5 % loss, with a retransmission timeout of 200 ms (needs root)',
		hasPackets: true,
		fault: cutOff(LOSSY),
		begin: async ({ trial: { cluster } }) => {
			slowDownRetransmissions(cluster);
			await cluster.shape(LOSSY);
			await hold(LOSS_SECONDS);
			return null;
		},
	},
	'after-throttling': {
		about: 'the leader is paused while the followers run for 20 ms of each 100 ms',
		begin: async ({ survivors }) => {
			const end = throttle(survivors);
			await hold(THROTTLE.seconds);
			return end;
		},
	},
};

export const DISTURBED_CASES: readonly Case[] = Object.entries(DISTURBANCES).map(([name, disturbance]) => ({
	name,
	about: disturbance.about,
	hasEtcd: false,
	measure: (context) => measure(context, disturbance),
}));

/** The fault stays `active` for that many seconds once it has affected an fsync. */
async function disturbDisk(disk: DiskFaults, fault: DiskFault, seconds: Readonly<Record<'active' | 'after', number>>): Promise<null> {
	disk.begin(fault);
	await eventually(() => disk.hits > 0, { what: 'an fsync' });
	await hold(seconds.active);
	disk.end();
	await hold(seconds.after);
	return null;
}

/** Imitates a container's CPU limit with signals. A cgroup would not throttle members that are nearly idle. */
function throttle(members: readonly BenchMember[]): () => void {
	const signal = (name: NodeJS.Signals): void => {
		for (const { pid } of members) {
			process.kill(pid, name);
		}
	};
	const run = (): void => {
		signal('SIGCONT');
		timer = setTimeout(stop, THROTTLE.runningMs);
	};
	const stop = (): void => {
		signal('SIGSTOP');
		timer = setTimeout(run, THROTTLE.periodMs - THROTTLE.runningMs);
	};
	let timer = setTimeout(stop);
	return () => {
		clearTimeout(timer);
		signal('SIGCONT');
	};
}

function measure(context: Context, { begin, fault = PAUSE, hasPackets = false }: Disturbance): Promise<Evaluate> {
	const disks = { leader: new DiskFaults(resolve(context.dataRoot)), follower: new DiskFaults(resolve(context.dataRoot)) };
	const member = (i: number) => ({ env: [disks.leader, disks.follower][i]?.environment ?? {} });
	return withTrial(context, { members: 3, hasPackets, member }, async (trial) => {
		const lost = must(trial.cluster.members[0], 'a member');
		const survivors = trial.cluster.members.slice(1);
		await startClients(trial, survivors);
		await trial.untilTuned();
		const timeouts = [await trial.electionTimeout()];
		const failovers: Failover[] = [];
		for (let round = 0; round < context.kills; round++) {
			context.showProgress(round / context.kills);
			await trial.moveLeaderTo(lost);
			const end = await begin({ trial, survivors, disks });
			try {
				await trial.moveLeaderTo(lost);
				timeouts.push(await trial.electionTimeout());
				failovers.push(await failOver(trial, fault, lightLoad));
			} finally {
				end?.();
			}
		}
		const recording = await trial.finish();
		const figures = { 'election timeout ms: first, before each failover': timeouts };
		// A follower rightly rejects writes while its own disk is stalled.
		const inFailovers = recording.operations.filter(({ sent, done }) => failovers.some(({ lo, hi }) => sent < hi && done >= lo));
		const verdicts = [
			atMost('failed writes in the failovers', countOf(inFailovers, 'put', 'failed'), 0),
			atMost('watchers that ended or missed an event', wrongWatchers(recording), 0),
			atMost(`lost leases or sessions of ${SESSIONS}`, recording.lostLeases, 0),
		];
		return () => merged(describeFailovers(recording, failovers), audit(recording), { figures, verdicts });
	});
}

/** The sessions use the member whose disk is never disturbed. With --placement single, a slow fsync blocks a member's clients whatever the tuning. */
async function startClients(trial: Trial, survivors: readonly BenchMember[]): Promise<void> {
	for (const member of survivors) {
		await trial.watch(member, 1);
	}
	for (let session = 0; session < SESSIONS; session++) {
		await trial.holdLease(must(survivors.at(-1), 'a survivor'));
		await hold(BETWEEN_SESSIONS_SECONDS);
	}
	await trial.send(...lightLoad(survivors));
}

function lightLoad(members: readonly BenchMember[]): readonly Load[] {
	return [
		{ kind: 'put', members, rate: 40 },
		{ kind: 'get', members, rate: 10 },
	];
}
