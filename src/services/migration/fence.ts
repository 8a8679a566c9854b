/**
 * Fences the source with a CORRUPT alarm. The alarm goes through the source's own log and survives restarts, and the source rejects every later write.
 * Its member ID is the migration's ID followed by random digits. So a delayed disarm cannot remove the fence of a later attempt, and a restored copy of
 * this cluster cannot mistake the original's fence for its own.
 */
import { randomBytes } from 'node:crypto';
import { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { hexFromLong, longFromHex } from '../../protocol/etcdpb/long-id.ts';
import { ALARM, ALARM_NAMES, isAlarmKind } from '../../state/alarms/table.ts';
import { type Migration, rolledBackFences } from '../../state/migration/record.ts';
import type { Session } from './session.ts';
import type { SourceClient } from './source.ts';

/** The alarms that remain on the source. */
export interface Alarms {
	/** True if the source has the fence of the current attempt. */
	readonly isFenced: boolean;
	/** Describes all other alarms. */
	readonly others: readonly string[];
	/** True if one of the others is a fence of this migration that this store has no record of. */
	readonly hasUnknownFence: boolean;
}

const { GET, ACTIVATE, DEACTIVATE } = pb.AlarmRequest.AlarmAction;
const MEMBER_ID_DIGITS = 16;

/** Returns the member ID for a new fence. */
export function newFenceId({ id }: Migration): string {
	return id + randomBytes((MEMBER_ID_DIGITS - id.length) / 2).toString('hex');
}

export async function raiseFence(source: SourceClient, fenceId: string): Promise<void> {
	await alarm(source, ACTIVATE, fenceId);
}

/** Disarms the fences of the attempts that were rolled back. */
export async function clearFences({ source, local, migration }: Session): Promise<Alarms> {
	const alarms = (await alarm(source, GET, '0')).alarms.map(({ memberID, alarm: kind }) => ({
		kind: kind ?? 0,
		memberId: hexFromLong(memberID ?? longFromHex('0')).padStart(MEMBER_ID_DIGITS, '0'),
	}));
	const isUnknown = ({ memberId }: { readonly memberId: string }): boolean =>
		memberId.startsWith(migration().id) && !migration().fences.includes(memberId);
	if (alarms.some(isUnknown)) {
		// A deposed leader may not have applied the step that records the fence.
		await local.catchUp();
	}
	const current = migration();
	const others: string[] = [];
	let isFenced = false;
	for (const { kind, memberId } of alarms) {
		if (kind === ALARM.corrupt && rolledBackFences(current).includes(memberId)) {
			await alarm(source, DEACTIVATE, memberId);
		} else if (kind === ALARM.corrupt && memberId === current.fences.at(-1)) {
			isFenced = true;
		} else {
			others.push(`etcd has the alarm ${isAlarmKind(kind) ? ALARM_NAMES[kind] : kind} for the member ID ${memberId}`);
		}
	}
	return { isFenced, others, hasUnknownFence: alarms.some(isUnknown) };
}

function alarm(source: SourceClient, action: number, memberId: string): Promise<ReturnType<typeof pb.AlarmResponse.decode>> {
	const request = pb.AlarmRequest.encode({ action, memberID: longFromHex(memberId), alarm: action === GET ? 0 : ALARM.corrupt });
	return source.call('Maintenance/Alarm', request, pb.AlarmResponse);
}
