/**
 * Fences the source with a CORRUPT alarm. The alarm goes through the source's own log and survives restarts, and the source rejects every later write.
 * Its member ID is the migration's ID followed by the number of the attempt, so that a delayed disarm cannot remove the fence of a later attempt.
 */
import { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { hexFromLong, longFromHex } from '../../protocol/etcdpb/long-id.ts';
import { ALARM, ALARM_NAMES, isAlarmKind } from '../../state/alarms/table.ts';
import type { Migration } from '../../state/migration/record.ts';
import type { SourceClient } from './source.ts';

type Attempt = Pick<Migration, 'id' | 'attempt'>;

const { GET, ACTIVATE, DEACTIVATE } = pb.AlarmRequest.AlarmAction;
const ATTEMPT_DIGITS = 6;

export async function raiseFence(source: SourceClient, { id, attempt }: Attempt): Promise<void> {
	await alarm(source, ACTIVATE, id + attempt.toString(16).padStart(ATTEMPT_DIGITS, '0'));
}

/**
 * Disarms this migration's fences of all attempts before `attempt`. The caller must know that those attempts were rolled back. Describes the alarms
 * that belong to neither these attempts nor `attempt`.
 */
export async function clearFences(
	source: SourceClient,
	{ id, attempt }: Attempt,
): Promise<{ readonly others: readonly string[]; readonly isFenced: boolean }> {
	const others: string[] = [];
	let isFenced = false;
	for (const { memberID, alarm: given } of (await alarm(source, GET, '0')).alarms) {
		const kind = given ?? 0;
		const memberId = hexFromLong(memberID ?? longFromHex('0')).padStart(id.length + ATTEMPT_DIGITS, '0');
		const itsAttempt = kind === ALARM.corrupt && memberId.startsWith(id) ? Number.parseInt(memberId.slice(id.length), 16) : null;
		if (itsAttempt !== null && itsAttempt < attempt) {
			await alarm(source, DEACTIVATE, memberId);
		} else if (itsAttempt === attempt) {
			isFenced = true;
		} else {
			others.push(`etcd has the alarm ${isAlarmKind(kind) ? ALARM_NAMES[kind] : kind} for the member ID ${memberId}`);
		}
	}
	return { others, isFenced };
}

function alarm(source: SourceClient, action: number, memberId: string): Promise<ReturnType<typeof pb.AlarmResponse.decode>> {
	const request = pb.AlarmRequest.encode({ action, memberID: longFromHex(memberId), alarm: action === GET ? 0 : ALARM.corrupt });
	return source.call('Maintenance/Alarm', request, pb.AlarmResponse);
}
