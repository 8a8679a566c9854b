/** The case `voter`: the time that a new voter takes to catch up from a snapshot, on CPUs that other processes keep busy. */

import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { trackChild } from '../../test/support/cleanup.ts';
import { freePorts } from '../../test/support/network/free-ports.ts';
import { hasCaughtUp, resetMembership } from './join.ts';
import { LargeMember } from './member.ts';
import type { Run } from './run.ts';

const BUSY_PROCESSES = 8;
const POLL_MS = 250;

export async function measureVoter(run: Run): Promise<void> {
	const { systems, runs } = run.options;
	for (let round = 0; round < runs; round++) {
		for (const system of systems) {
			const store = await run.store(system);
			await store.settle();
			run.record(`${system} voter caught up, s`, await timeVoter(store.member));
		}
	}
	for (const system of systems.filter((each) => each !== 'etcd')) {
		run.compare({ of: `${system} voter caught up, s`, to: 'etcd voter caught up, s' });
	}
}

async function timeVoter(member: LargeMember): Promise<number> {
	const [clientPort = 0, peerPort = 0] = await freePorts(2);
	const directory = `${member.options.directory}-voter`;
	const peerUrl = `http://127.0.0.1:${peerPort}`;
	const voter = await LargeMember.create({ ...member.options, name: 'voter', directory, clientPort, peerPort, peerUrl });
	rmSync(directory, { recursive: true, force: true });
	await resetMembership(member);
	await member.call('cluster/member/add', { peerURLs: [peerUrl] });
	const busy = Array.from({ length: BUSY_PROCESSES }, () => spawn('sh', ['-c', 'while :; do :; done'], { stdio: 'ignore' }));
	for (const child of busy) {
		trackChild(child);
	}
	const began = performance.now();
	try {
		voter.launch();
		await voter.until('caught up', () => hasCaughtUp(voter, member), POLL_MS);
		return (performance.now() - began) / 1_000;
	} finally {
		for (const child of busy) {
			child.kill('SIGKILL');
		}
		// The removal needs the voter for its quorum, and etcd refuses it until the two have been connected for some seconds.
		await voter.until('removed', () => resetMembership(member).then(() => true), POLL_MS).catch(() => resetMembership(member));
		await voter.stop();
		rmSync(directory, { recursive: true, force: true });
	}
}
