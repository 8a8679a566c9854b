/** The faults of the robustness test. Each function injects one fault under the running traffic, and returns when it has removed the fault. */
import assert from 'node:assert/strict';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { delay, eventually } from '../../support/eventually.ts';
import type { Cluster } from '../../support/members/cluster.ts';
import type { FaultyMembers } from '../../support/members/faulty-members.ts';
import { lastEntryOf, untilLogCompacted } from '../../support/members/log-start.ts';
import type { Member } from '../../support/members/member.ts';
import { killAll } from '../../support/processes/server-process.ts';

/** Longer than the longest election timeout. */
const FAULT_MS = 2_500;
const REVISIONS_BETWEEN_FAULTS = 100;
const WITHIN_MS = 120_000;

export const FAULTS: Readonly<Record<string, (members: FaultyMembers) => Promise<void>>> = {
	'kill the leader': async ({ cluster }) => killAndStart([await cluster.leader()]),
	'kill a follower': async ({ cluster }) => killAndStart([await cluster.follower()]),
	'kill all members': ({ cluster }) => killAndStart(cluster.members),
	'pause the leader': async ({ cluster }) => pause(await cluster.leader()),
	'pause a follower': async ({ cluster }) => pause(await cluster.follower()),
	'partition the leader': async (members) => partition(members, await members.cluster.leader(), true),
	'block the messages to the leader': async (members) => partition(members, await members.cluster.leader(), false),
	'partition a follower': async (members) => partition(members, await members.cluster.follower(), true),
	'make a follower need a snapshot': ({ cluster }) => forceSnapshot(cluster),
	'defragment every member': async ({ cluster }) => {
		const endpoints = cluster.members.map((member) => member.clientUrl);
		await mustEtcdctl(endpoints, ['--command-timeout=60s', 'defrag']);
	},
};

/** Waits until every member has applied new writes of the traffic. */
export async function untilProgress(cluster: Cluster): Promise<void> {
	const revisions = (): Promise<number[]> => Promise.all(cluster.members.map(async (member) => (await member.client.status()).revision));
	const target = Math.max(...(await eventually(revisions, { what: 'the status of every member' }))) + REVISIONS_BETWEEN_FAULTS;
	const what = `every member to reach revision ${target}`;
	await eventually(async () => Math.min(...(await revisions())) >= target, { what, everyMs: 100, withinMs: WITHIN_MS });
}

export function snapshotsReceived(member: Member): number {
	return member.lines.filter((line) => line.includes('"received a snapshot"')).length;
}

async function killAndStart(members: readonly Member[]): Promise<void> {
	await killAll(members);
	await Promise.all(members.map((member) => member.start()));
}

async function pause(member: Member): Promise<void> {
	member.pause();
	await delay(FAULT_MS);
	member.resume();
}

async function partition({ nodes }: FaultyMembers, isolated: Member, isSymmetric: boolean): Promise<void> {
	const { memberId } = await isolated.client.status();
	for (const { member, relay } of nodes) {
		if (member === isolated) {
			relay.cut();
		} else if (isSymmetric) {
			relay.cut(new RegExp(`x-server-from: 0*${memberId}\r`, 'i'));
		}
	}
	await delay(FAULT_MS);
	for (const { relay } of nodes) {
		relay.heal();
	}
}

async function forceSnapshot(cluster: Cluster): Promise<void> {
	const follower = await cluster.follower();
	await follower.kill();
	const before = snapshotsReceived(follower);
	const lacked = await lastEntryOf(await cluster.leader());
	for (const member of cluster.awake) {
		await untilLogCompacted(member, lacked, () => delay(100));
	}
	await follower.start();
	assert.ok(snapshotsReceived(follower) > before, `${follower.name} became ready without receiving a snapshot`);
}
