/** Encodes and decodes etcdserverpb.AlarmRequest (the body of the alarm command), and encodes AlarmResponse. */

import { hexToId, idToHex } from '../../base/bytes.ts';
import { orNull } from '../../base/reason.ts';
import { ALARM_ACTION, ALARM_NAMES, type Alarm, type AlarmOperation } from '../../state/alarms/table.ts';
import { etcdserverpb } from './generated/messages.js';
import { hexFromLong, longFromHex } from './long-id.ts';
import { encodeHeader, type ResponseHeader } from './response-header.ts';

const { AlarmRequest, AlarmResponse } = etcdserverpb;

/** Returns null for malformed bytes. */
export function decodeAlarm(bytes: Uint8Array): AlarmOperation | null {
	return orNull(() => {
		const { action, memberID, alarm } = AlarmRequest.decode(bytes);
		return { action, memberId: hexToId(hexFromLong(memberID)), alarm };
	});
}

export function encodeRaise(alarm: Alarm): Uint8Array {
	return encode(ALARM_ACTION.activate, alarm);
}

export function encodeClear(alarm: Alarm): Uint8Array {
	return encode(ALARM_ACTION.deactivate, alarm);
}

export function encodeAlarmResponse(header: ResponseHeader, alarms: readonly Alarm[]): Uint8Array {
	return AlarmResponse.encode({
		header: etcdserverpb.ResponseHeader.decode(encodeHeader(header)),
		alarms: alarms.map(({ kind, memberId }) => ({ memberID: longFromHex(idToHex(memberId)), alarm: kind })),
	}).finish();
}

/** Formats an alarm for the Status response, in Go's protobuf text format, including its trailing space. */
export function alarmText({ kind, memberId }: Alarm): string {
	const name = ALARM_NAMES[kind];
	return memberId === 0n ? `alarm:${name} ` : `memberID:${memberId} alarm:${name} `;
}

function encode(action: number, { kind, memberId }: Alarm): Uint8Array {
	return AlarmRequest.encode({ action, memberID: longFromHex(idToHex(memberId)), alarm: kind }).finish();
}
