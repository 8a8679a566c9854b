/** The cases in which the leader's disk is slow or frozen. */
import { resolve } from 'node:path';
import { DiskFaults } from '../../test/support/storage/disk-faults.ts';
import { LoopDisk } from '../../test/support/storage/loop-disk.ts';
import { atLeast, atMost, audit, merged, type Operation, pauses, type Report, type Span, writeP50 } from './evaluate.ts';
import { loadFollowers, mixedLoad } from './failover.ts';
import { type Case, type Context, type Evaluate, hold, now, withTrial } from './trial.ts';

const DELAY_MS = 50;
const WARM_UP_SECONDS = 10;
const HEALTHY_SECONDS = 5;
const MOVED_WITHIN_MS = 10_000;
const FREEZES_MAX = 3;
const RESUMED_WITHIN_MS = 2_000;

export const DISK_CASES: readonly Case[] = [
	// etcd is left out, because LD_PRELOAD does not intercept the system calls of a Go binary.
	{ name: 'slow-fsync', about: `every fsync of the leader takes ${DELAY_MS} ms longer`, hasEtcd: false, seconds: 20, measure: measureSlowFsync },
	{ name: 'frozen-disk', about: "the leader's file system is frozen (needs root)", hasEtcd: true, seconds: 10, measure: measureFreezes },
];

function measureSlowFsync(context: Context): Promise<Evaluate> {
	const faults = Array.from({ length: 3 }, () => new DiskFaults(resolve(context.dataRoot)));
	return withTrial(context, { members: 3, member: (i) => ({ env: faults[i]?.environment ?? {} }) }, async (trial) => {
		const { cluster } = trial;
		const { members } = cluster;
		const leader = await cluster.leader();
		const followers = members.filter((member) => member !== leader);
		await trial.send(
			{ kind: 'put', members: [leader], rate: 100 },
			{ kind: 'put', members: followers, rate: 100 },
			{ kind: 'get', members, rate: 20 },
		);
		await hold(WARM_UP_SECONDS);
		const healthy = await hold(HEALTHY_SECONDS);
		if ((await cluster.leader()) !== leader) {
			throw new Error('the leader changed before the fault');
		}
		const fault = faults[members.indexOf(leader)];
		fault?.begin({ kind: 'delay', calls: ['flush'], argument: DELAY_MS });
		const moved = cluster.successor(leader, { withinMs: context.seconds * 1_000 }).then(now, () => Number.POSITIVE_INFINITY);
		const slow = await hold(context.seconds, context.showProgress);
		const verdicts = [atLeast('delayed fsyncs', fault?.hits ?? 0, 1), atMost('ms until leadership moved', (await moved) - slow.lo, MOVED_WITHIN_MS)];
		const recording = await trial.finish();
		const onLeader = recording.operations.filter(({ endpoint }) => endpoint === leader.endpoint);
		const onFollowers = recording.operations.filter(({ endpoint }) => endpoint !== leader.endpoint);
		const figures = { transfers: trial.transfers() };
		return () =>
			merged(
				describeSeconds('all writers', recording.operations, { healthy, slow }),
				describeSeconds('original leader', onLeader, { healthy, slow }),
				describeSeconds('followers', onFollowers, { healthy, slow }),
				{ figures, verdicts },
				audit(recording),
			);
	});
}

function describeSeconds(
	where: string,
	operations: readonly Operation[],
	{ healthy, slow }: { readonly healthy: Span; readonly slow: Span },
): Report {
	const before = writeP50(operations, healthy);
	const starts = Array.from({ length: Math.round((slow.hi - slow.lo) / 1_000) }, (_, second) => slow.lo + second * 1_000);
	const each = starts.map((lo) => writeP50(operations, { lo, hi: lo + 1_000 }));
	return {
		figures: { [`${where}: healthy p50 ms`]: before, [`${where}: p50 ms of each second`]: each },
		verdicts: [
			// On an overloaded machine, the bound would hold even if every write waited for the slow fsync.
			atLeast(`${where}: injected delay divided by the healthy p50`, DELAY_MS / before, 2),
			atMost(`${where}: p50 ms of the worst second (twice the healthy p50)`, Math.max(...each), 2 * before),
		],
	};
}

async function measureFreezes(context: Context): Promise<Evaluate> {
	const disks: LoopDisk[] = [];
	try {
		for (let i = 0; i < 3; i++) {
			disks.push(new LoopDisk());
		}
		return await freezeLeaders(context, disks);
	} finally {
		for (const disk of disks) {
			disk.close();
		}
	}
}

function freezeLeaders(context: Context, disks: readonly LoopDisk[]): Promise<Evaluate> {
	return withTrial(context, { members: 3, member: (i) => ({ directory: disks[i]?.path ?? '' }) }, async (trial) => {
		const rounds = Math.min(context.kills, FREEZES_MAX);
		const spans: Span[] = [];
		const firstTerm = await trial.term();
		for (let round = 0; round < rounds; round++) {
			context.showProgress(round / rounds);
			const disk = disks[trial.cluster.members.indexOf(await loadFollowers(trial, mixedLoad))];
			if (disk === undefined) {
				break;
			}
			const lo = now();
			try {
				await disk.freeze();
				spans.push({ lo, hi: (await hold(context.seconds)).hi });
			} finally {
				// A process that waits for a frozen file system cannot be killed.
				disk.thaw();
			}
			await hold(HEALTHY_SECONDS);
		}
		const elections = (await trial.term()) - firstTerm;
		const recording = await trial.finish();
		const transfers = trial.transfers();
		return () => {
			const each = pauses(recording.operations, spans);
			const verdicts = [atLeast('freezes', spans.length, rounds), atMost('longest pause ms', Math.max(...each), RESUMED_WITHIN_MS)];
			return merged({ figures: { 'pauses ms': each, elections, transfers }, verdicts }, audit(recording));
		};
	});
}
