/** The `alarm` commands, which list and disarm the cluster's alarms. */
import { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { type Context, noArguments } from '../command.ts';
import { MAINTENANCE } from '../methods.ts';
import type { RpcResponse } from '../session.ts';
import { show } from '../show.ts';

const { AlarmAction } = pb.AlarmRequest;

export async function listAlarms(context: Context): Promise<void> {
	noArguments(context, 'alarm list command accepts no arguments');
	showAlarms(context, await context.session.call(MAINTENANCE.alarm, { action: AlarmAction.GET }));
}

/** Disarms each alarm individually, because the server has no request that disarms all of them. */
export async function disarm(context: Context): Promise<void> {
	noArguments(context, 'alarm disarm command accepts no arguments');
	const { session } = context;
	const { message, type } = await session.call(MAINTENANCE.alarm, { action: AlarmAction.GET });
	const alarms: pb.AlarmMember.$Properties[] = [];
	for (const { memberID = null, alarm = null } of message.alarms ?? []) {
		const { message: disarmed } = await session.call(MAINTENANCE.alarm, { action: AlarmAction.DEACTIVATE, memberID, alarm });
		alarms.push(...(disarmed.alarms ?? []));
	}
	showAlarms(context, { message: { alarms }, bytes: pb.AlarmResponse.encode({ alarms }).finish(), type });
}

function showAlarms(context: Context, response: RpcResponse<pb.AlarmResponse.$Properties>): void {
	const { out } = context;
	const rows = (response.message.alarms ?? []).map(({ memberID, alarm }) => ({ member: memberID?.toUnsigned(), alarm: pb.AlarmType[alarm ?? 0] }));
	show(context, response, {
		simple: () => out.lines(rows.map(({ member, alarm }) => `memberID:${member} alarm:${alarm}`)),
		fields: (fields) => {
			for (const { member, alarm } of rows) {
				fields.unquoted('MemberID', member?.toString(fields.isHex ? 16 : 10));
				fields.unquoted('AlarmType', alarm);
				out.line();
			}
		},
	});
}
