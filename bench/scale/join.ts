/** The cases `join` and `hash`. They share a learner, because the initial corruption check needs a peer. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Driver } from '../../test/support/loads/driver.ts';
import { freePorts } from '../../test/support/network/free-ports.ts';
import type { BenchMember } from '../harness/member.ts';
import { spread } from '../harness/results.ts';
import { secondsOf } from '../harness/session.ts';
import { LargeMember } from './member.ts';
import type { Run } from './run.ts';
import type { Store } from './store.ts';

interface ProxyStatus {
	/** The bytes in both directions so far. */
	readonly bytes: number;
	readonly isCut: boolean;
}

/** Requests per second. */
const RATE = 500;
/** Frequent status requests would add load that the baseline does not have. */
const POLL_MS = 1_000;

export async function measureHash(run: Run): Promise<void> {
	for (let round = 0; round < run.options.runs; round++) {
		for (const system of run.compared) {
			const { member } = await run.store(system);
			// A new revision prevents a cached response.
			await member.put();
			run.record(`${system} HashKV, s`, await secondsOf(() => member.call('maintenance/hashkv')));
		}
	}
	for (const system of run.quorates) {
		run.compare({ of: `${system} HashKV, s`, to: 'etcd HashKV, s' });
	}
	if (!run.options.cases.includes('join')) {
		await measureJoin(run);
	}
}

export async function measureJoin(run: Run): Promise<void> {
	for await (const store of run.storesInTurn()) {
		await withLearner(run, store);
	}
	for (const system of run.quorates) {
		for (const what of ['learner caught up, s', 'ready with InitialCorruptCheck, s']) {
			run.compare({ of: `${system} ${what}`, to: `etcd ${what}` });
		}
	}
}

async function withLearner(run: Run, store: Store): Promise<void> {
	const { member } = store;
	const { system } = store.options;
	const [clientPort = 0, peerPort = 0, proxyPort = 0] = await freePorts(3);
	const addresses = { clientPort, peerPort, peerUrl: `http://127.0.0.1:${proxyPort}` };
	const learner = await LargeMember.create({ ...member.options, name: 'learner', directory: `${member.options.directory}-learner`, ...addresses });
	const removeLearner = async (): Promise<void> => {
		await learner.stop();
		// Its log is kept, for the diagnosis of a slow join.
		rmSync(join(learner.options.directory, 'data'), { recursive: true, force: true });
		await resetMembership(member);
	};
	await removeLearner();
	await run.pause();
	await measureBaseline(run, store);
	const before = await member.status();
	// etcd sends its whole file, and quorate only the data in use.
	const snapshotBytes = Math.min(member.diskSpace().storeFile, Number(system === 'etcd' ? before.dbSize : before.dbSizeInUse));
	const proxy = new Driver(1, null);
	try {
		await proxy.run({ mode: 'proxy', endpoints: [`127.0.0.1:${proxyPort}`, `127.0.0.1:${peerPort}`], bytes: Math.round(snapshotBytes / 2) });
		const during = await store.mixDuring('a join', RATE, () => addLearner(member, learner));
		run.recordSample(`${system} write p99 during join, ms`, during.sample, 'writeP99');
		run.record(`${system} learner caught up, s`, during.seconds);
		const { bytes, isCut } = await proxy.run<ProxyStatus>({ mode: 'proxy-status' });
		run.record(`${system} bytes through the proxy, GB`, bytes / 1e9);
		run.record(`${system} transfer cut at, GB`, isCut ? snapshotBytes / 2e9 : Number.NaN);
		run.report.judge(`${system} cuts of the transfer`, Number(isCut), { atLeast: 1 });
		run.report.judge(`${system} elections during join`, Number((await member.status()).raftTerm) - Number(before.raftTerm), { atMost: 0 });
		if (run.options.cases.includes('hash')) {
			await learner.until('caught up', () => hasCaughtUp(learner, member));
			store.disconnect();
			await member.stop();
			run.record(`${system} ready with InitialCorruptCheck, s`, await member.timeStart(['--feature-gates=InitialCorruptCheck=true']));
		}
	} finally {
		proxy.close();
		await removeLearner();
	}
	await store.settle();
}

/** Records the median of several runs, because one stall in a single baseline would let any join pass. */
async function measureBaseline(run: Run, store: Store): Promise<void> {
	const { seconds, runs } = run.options;
	const name = `${store.options.system} write p99 before join`;
	// Without a warm-up, the JIT compiler would raise the latency that the join is compared with.
	await store.mix(null, seconds);
	const latencies: number[] = [];
	for (let round = 0; round < runs; round++) {
		const sample = await store.mix(RATE, seconds);
		run.recordSample(`${name}, one run, ms`, sample, 'writeP99');
		latencies.push(sample.figures.writeP99 ?? Number.NaN);
	}
	run.record(`${name}, ms`, spread(latencies).median);
}

async function addLearner(member: LargeMember, learner: LargeMember): Promise<void> {
	await member.call('cluster/member/add', { peerURLs: [learner.options.peerUrl], isLearner: true });
	learner.launch();
	await learner.until('caught up', () => hasCaughtUp(learner, member), POLL_MS);
}

/** Gives the learner 100 ms to reach the leader's applied index, because it is always slightly behind under load. */
export async function hasCaughtUp(learner: BenchMember, leader: BenchMember): Promise<boolean> {
	await learner.status();
	const target = Number((await leader.status()).raftAppliedIndex);
	await sleep(100);
	return Number((await learner.status()).raftAppliedIndex) >= target;
}

/** Removes all other members, and updates the peer URL, which differs in each invocation. */
export async function resetMembership(member: LargeMember): Promise<void> {
	const own = (await member.status()).header.member_id;
	const { members } = await member.call<{ readonly members: readonly { readonly ID: string }[] }>('cluster/member/list');
	for (const { ID } of members.filter((each) => each.ID !== own)) {
		await member.call('cluster/member/remove', { ID });
	}
	await member.call('cluster/member/update', { ID: own, peerURLs: [member.options.peerUrl] });
}
