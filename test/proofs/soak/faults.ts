/** The faults of the soak test. They affect one member at a time, and never the first member. */
import assert from 'node:assert/strict';
import { delay, eventually } from '../../support/eventually.ts';
import type { Member } from '../../support/members/member.ts';
import { NotReadyError } from '../../support/processes/server-process.ts';
import { REGISTRY, type SoakMember } from './cluster.ts';

/** Enough to receive a snapshot of the whole store on a busy machine. */
export const CATCH_UP_MS = 600_000;

/** `share` is the fault's duration, as a fraction of the interval between faults. The number of faults is odd, so each reaches both members. */
const FAULTS = [
	{ name: 'is killed as the leader', isLeader: true, share: 0.02, begin: (member) => member.kill(), end: start },
	{ name: 'is paused as the leader', isLeader: true, share: 0.1, begin: (member) => member.pause(), end: (member) => member.resume() },
	{ name: 'is killed and stays down', isLeader: false, share: 0.5, begin: (member) => member.kill(), end: start },
	{ name: 'is restarted as the leader', isLeader: true, share: 0, begin: (member) => member.stop(), end: start },
	{ name: 'is paused', isLeader: false, share: 0.1, begin: (member) => member.pause(), end: (member) => member.resume() },
];

/** Returns when the member serves linearizable reads again. */
export async function injectFault(members: readonly SoakMember[], { round, intervalMs }: { round: number; intervalMs: number }): Promise<void> {
	const { name, isLeader, share, begin, end } = FAULTS[round % FAULTS.length];
	const victim = members[1 + (round % 2)];
	const { member } = victim;
	assert.ok(member.isRunning, `${member.name} exited by itself`);
	if (isLeader) {
		await makeLeader(members, victim);
	}
	console.log(`progress: fault ${round + 1}: ${member.name} ${name}`);
	await begin(member);
	await delay(share * intervalMs);
	await end(member);
	await eventually(() => victim.root.call('KV/Range', { key: REGISTRY.key }), { what: `${member.name} to catch up`, withinMs: CATCH_UP_MS });
}

async function start(member: Member): Promise<void> {
	try {
		await member.start();
	} catch (error) {
		// A member that needs a snapshot may exceed the usual time for a start. The caller waits for it, unless it has exited.
		if (error instanceof NotReadyError) {
			throw error;
		}
	}
}

async function makeLeader(members: readonly SoakMember[], target: SoakMember): Promise<void> {
	const transfer = async (): Promise<boolean> => {
		const statuses = await Promise.all(members.map(({ root }) => root.call('Maintenance/Status')));
		const leader = members[statuses.findIndex((status) => status.leader === status.header.member_id)];
		if (leader !== target) {
			await leader?.root.call('Maintenance/MoveLeader', { targetID: statuses[members.indexOf(target)].header.member_id });
		}
		return leader === target;
	};
	await eventually(transfer, { what: `${target.member.name} to become the leader` });
}
