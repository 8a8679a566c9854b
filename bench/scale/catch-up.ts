/** The case `catch-up`: the time that the third voter of a cluster takes to catch up from a snapshot, while the other two serve writes. */

import { execFileSync } from 'node:child_process';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { withDescendants } from '../../test/support/processes/usage.ts';
import { parseLoad } from '../harness/loads.ts';
import { type BenchMember, WAIT_SECONDS_MAX } from '../harness/member.ts';
import { type Session, withSessions } from '../harness/session.ts';
import { hasCaughtUp } from './join.ts';
import { SYSTEMS } from './member.ts';
import type { Run } from './run.ts';
import { QUOTA_BYTES, SETTLE_POLLS_MAX } from './store.ts';

/** A session first connects to one member per connection, and the third member is not running then. */
const LAYOUT = { members: 3, hasJoiner: true, connections: 2, quotaBytes: QUOTA_BYTES };
const LOAD = 'put@500/s';
const POLL_MS = 50;
/** With the default flags, both systems compact their Raft logs within this many entries. */
const ENTRIES_MIN = 16_000;
/** The log messages of quorate and etcd. */
const INSTALLED = /installing a snapshot|applied snapshot/;

export async function measureCatchUp(run: Run): Promise<void> {
	const { systems, runs, dataRoot } = run.options;
	const clusters = systems.map((name) => ({ name, system: SYSTEMS[name], dataRoot, ...LAYOUT }));
	await withSessions(clusters, async (sessions) => {
		for (const session of sessions) {
			await fill(run, session);
		}
		for (let round = 0; round < runs; round++) {
			for (const session of sessions) {
				await timeCatchUp(run, session);
			}
		}
	});
	for (const system of systems.filter((each) => each !== 'etcd')) {
		run.compare({ of: `${system} third voter caught up, s`, to: 'etcd third voter caught up, s' });
	}
}

async function fill(run: Run, session: Session): Promise<void> {
	const { driver, cluster } = session;
	const leader = await cluster.leader();
	await session.connect([leader.endpoint]);
	await driver.run({ mode: 'corpus', path: run.options.corpus });
	await driver.run({ mode: 'fill-corpus', bytes: Math.round(run.options.gigabytes * 1e9), updateShare: 0.5 });
	await leader.until('filled', async () => {
		await driver.run({ ...parseLoad('put@full').command, warmup: 0, seconds: 1 });
		return Number((await leader.status()).raftAppliedIndex) >= ENTRIES_MIN;
	});
	run.record(`${session.name} in use before the catch-up, GB`, Number((await leader.status()).dbSizeInUse) / 1e9);
	await settle(session, leader);
}

async function timeCatchUp(run: Run, session: Session): Promise<void> {
	const [leader, voter] = [await session.cluster.leader(), session.cluster.member(2)];
	voter.waitSeconds = WAIT_SECONDS_MAX;
	let id = '';
	// etcd rejects membership changes until its members have been connected for some seconds.
	await leader.until('able to add a voter', async () => {
		id = (await leader.call<{ readonly member: { readonly ID: string } }>('cluster/member/add', { peerURLs: [voter.options.peerUrl] })).member.ID;
		return true;
	});
	const { sample, seconds } = await session.observeDuring(LOAD, { ...parseLoad(LOAD).command, warmup: 1 }, async () => {
		voter.launch();
		await voter.until('caught up', () => hasCaughtUp(voter, leader), POLL_MS);
	});
	if (!INSTALLED.test(voter.readLog())) {
		throw new Error(`the voter of ${session.name} caught up without a snapshot`);
	}
	run.record(`${session.name} third voter caught up, s`, seconds);
	run.recordSample(`${session.name} write p99 during the catch-up, ms`, sample, 'writeP99');
	await voter.kill();
	await leader.until('able to remove the voter', () => leader.call('cluster/member/remove', { ID: id }).then(() => true));
	rmSync(voter.options.directory, { recursive: true, force: true });
	await settle(session, leader);
}

/** Keeps one system's background work out of the next measurement. quorate frees the space of a sent snapshot gradually. */
async function settle(session: Session, leader: BenchMember): Promise<void> {
	leader.waitSeconds = WAIT_SECONDS_MAX;
	await leader.until('done with its deleted files', async () => !withDescendants(leader.pids).some(hasDeletedFile), POLL_MS);
	await session.settle(SETTLE_POLLS_MAX);
	execFileSync('sync', ['--file-system', session.options.dataRoot]);
}

function hasDeletedFile(pid: number): boolean {
	const files = readdirSync(`/proc/${pid}/fd`).map((descriptor) => statSync(`/proc/${pid}/fd/${descriptor}`));
	return files.some((file) => file.isFile() && file.nlink === 0 && file.size > 0);
}
