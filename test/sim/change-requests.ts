/** Generates the simulated administrator's requests at random, from the plan's weights and the latest committed member table. */
import type { Slot } from '../../src/base/brand.ts';
import { codeRow } from '../../src/base/error-codes.ts';
import { etcdserverpb } from '../../src/protocol/etcdpb/generated/messages.js';
import { hexFromLong, longFromHex } from '../../src/protocol/etcdpb/long-id.ts';
import type { MemberRecord } from '../../src/state/members/record.ts';
import { machineOf, peerUrl } from './bootstrap.ts';
import { UNKNOWN_OUTCOME_ERRORS } from './client.ts';
import type { Dice } from './dice.ts';
import type { Outcome } from './history.ts';
import type { Member } from './member.ts';
import type { ChangePlan } from './plan.ts';
import type { Change } from './quorum-guard.ts';

const { MemberAddRequest, MemberAddResponse, MemberPromoteRequest, MemberRemoveRequest, MemberUpdateRequest, MoveLeaderRequest } = etcdserverpb;

/** `id` is the hex ID of the affected member, or of the new member. */
export type ChangeCallback = (outcome: Outcome, errorText: string, id: string) => void;

export interface ChangeRequest {
	readonly change: Change;
	readonly method: string;
	send(member: Member, done: ChangeCallback): void;
}

export interface RequestWorld {
	readonly table: readonly MemberRecord[];
	readonly leader: Slot | null;
	/** Returns an unused machine for a member that is to be added. */
	freeMachine(): number;
}

/** Returns null if the chosen kind of change is not possible with the current members. */
export function drawChange(plan: ChangePlan, world: RequestWorld, dice: Dice): ChangeRequest | null {
	const { add, addLearner, promote, remove, replace, update } = plan;
	const canGrow = world.table.length < plan.membersMax;
	let at = dice.below(Math.max(1, add + addLearner + promote + remove + replace + update));
	for (const [weight, make] of [
		[add, () => (canGrow ? addMember(world.freeMachine(), false) : null)],
		[addLearner, () => (canGrow ? addMember(world.freeMachine(), true) : null)],
		[promote, () => promoteMember(world, dice)],
		[remove, () => removeMember(victim(world, dice))],
		[replace, () => replaceMember(world, dice)],
		[update, () => updateMember(world, dice)],
	] as const) {
		if (at < weight) {
			return make();
		}
		at -= weight;
	}
	return null;
}

function addMember(machine: number, isLearner: boolean): ChangeRequest {
	const bytes = MemberAddRequest.encode({ peerURLs: [peerUrl(machine)], isLearner }).finish();
	return {
		change: { kind: isLearner ? 'addLearner' : 'add', joining: isLearner ? null : `machine ${machine}`, leaving: null },
		method: 'MemberAdd',
		send: (member, done) =>
			call(member, 'Cluster/MemberAdd', bytes, (outcome, errorText, response) => {
				const id = outcome === 'ok' ? MemberAddResponse.decode(response).member?.ID : null;
				done(outcome, errorText, id ? hexFromLong(id) : '');
			}),
	};
}

function promoteMember({ table }: RequestWorld, dice: Dice): ChangeRequest | null {
	const learners = table.filter(({ learner }) => learner);
	if (learners.length === 0) {
		return null;
	}
	const { slot, id } = dice.pick(learners);
	const bytes = MemberPromoteRequest.encode({ ID: longFromHex(id) }).finish();
	return {
		change: { kind: 'promote', joining: slot, leaving: null },
		method: 'MemberPromote',
		send: (member, done) => call(member, 'Cluster/MemberPromote', bytes, (outcome, errorText) => done(outcome, errorText, id)),
	};
}

export function removeMember(member: MemberRecord | null): ChangeRequest | null {
	if (member === null) {
		return null;
	}
	const { slot, id } = member;
	const bytes = MemberRemoveRequest.encode({ ID: longFromHex(id) }).finish();
	return {
		change: { kind: 'remove', joining: null, leaving: slot },
		method: 'MemberRemove',
		send: (target, done) => call(target, 'Cluster/MemberRemove', bytes, (outcome, errorText) => done(outcome, errorText, id)),
	};
}

/** Replaces a voter with a learner or a new member. etcd has no such method; quorate offers it under /v2/members. */
function replaceMember(world: RequestWorld, dice: Dice): ChangeRequest | null {
	const leaving = victim(world, dice);
	if (leaving === null || leaving.learner) {
		return null;
	}
	const learners = world.table.filter(({ learner }) => learner);
	const learner = learners.length > 0 && dice.oneIn(2) ? dice.pick(learners) : null;
	const machine = world.freeMachine();
	const comes = learner === null ? { peerUrls: [peerUrl(machine)] } : { promotes: learner.id };
	return {
		change: { kind: 'replace', joining: learner?.slot ?? `machine ${machine}`, leaving: leaving.slot },
		method: 'MemberReplace',
		send: (member, done) =>
			member.process?.onApiWorker(0, ({ changes }, mailbox) =>
				changes.replace(
					{ incoming: comes, replaces: leaving.id },
					(code, id) => {
						const errorText = codeRow(code)?.text ?? '';
						mailbox.whenReleased(() => done(outcomeOf(code, errorText), errorText, id));
					},
					{ user: 'root', revision: 0 },
				),
			),
	};
}

function updateMember({ table }: RequestWorld, dice: Dice): ChangeRequest | null {
	if (table.length === 0) {
		return null;
	}
	const { id, peerUrls } = dice.pick(table);
	const machine = machineOf(peerUrls[0] ?? '');
	const peerURLs = dice.oneIn(2) ? [peerUrl(machine, dice.between(2380, 2382))] : [peerUrl(machine), peerUrl(machine, 2381)];
	const bytes = MemberUpdateRequest.encode({ ID: longFromHex(id), peerURLs }).finish();
	return {
		change: { kind: 'update', joining: null, leaving: null },
		method: 'MemberUpdate',
		send: (member, done) => call(member, 'Cluster/MemberUpdate', bytes, (outcome, errorText) => done(outcome, errorText, id)),
	};
}

/** Requests a transfer to a random member. That may be a learner, which must not become the leader. */
export function moveLeader(table: readonly MemberRecord[], member: Member, dice: Dice, done: ChangeCallback): void {
	const { id } = dice.pick(table);
	const bytes = MoveLeaderRequest.encode({ targetID: longFromHex(id) }).finish();
	call(member, 'Maintenance/MoveLeader', bytes, (outcome, errorText) => done(outcome, errorText, id));
}

/** Picks the leader half of the time, and otherwise a random member. */
function victim({ table, leader }: RequestWorld, dice: Dice): MemberRecord | null {
	if (table.length === 0) {
		return null;
	}
	const leading = table.find(({ slot }) => slot === leader);
	return leading !== undefined && dice.oneIn(2) ? leading : dice.pick(table);
}

function call(member: Member, path: string, bytes: Uint8Array, done: (outcome: Outcome, errorText: string, response: Uint8Array) => void): void {
	member.process?.request(0, `/etcdserverpb.${path}`, bytes, (status, errorText, response) => {
		done(outcomeOf(status, errorText), errorText, response ?? new Uint8Array(0));
	});
}

function outcomeOf(code: number, errorText: string): Outcome {
	return code === 0 ? 'ok' : UNKNOWN_OUTCOME_ERRORS.has(errorText) ? 'unknown' : 'refused';
}
