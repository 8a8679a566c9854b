/**
 * Checks what would prevent a member from joining. An active alarm would block the write of a join token, and the new member would copy a full or
 * corrupt store. The member starts as a learner, and read replicas count permanently toward the limit on learners.
 */

import { CODES } from '../../../base/error-codes.ts';
import { RpcError } from '../../../clients/library/rpc-error.ts';
import { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { EXIT, Failure } from '../command.ts';
import { memberText } from '../ids.ts';
import { CLUSTER, MAINTENANCE } from '../methods.ts';
import type { Session } from '../session.ts';
import { factsAt } from './missing-settings.ts';
import type { Member } from './new-member.ts';

const { AlarmAction } = pb.AlarmRequest;
const ALARM_REMEDIES = {
	NOSPACE: 'free up space first (docs/how-to/recovery.md#nospace)',
	CORRUPT: 'first stop the corrupt member and rebuild it at its address: quorate member replace NAME',
} as const;

const LEARNER_REMEDY = 'restart the members with a higher --max-learners, or promote or remove a learner. Read replicas count as learners';

/** Throws if an alarm is active, except for a CORRUPT alarm on `leaving` (the member to be removed). Returns true if `leaving` has that alarm. */
export async function checkAlarms(session: Session, leaving: Member | null): Promise<boolean> {
	const alarms = (await session.call(MAINTENANCE.alarm, { action: AlarmAction.GET })).message.alarms ?? [];
	const blocking = alarms.find(
		({ alarm, memberID }) => alarm !== pb.AlarmType.CORRUPT || leaving === null || memberText(memberID) !== memberText(leaving.ID),
	);
	if (blocking !== undefined) {
		const kind = blocking.alarm === pb.AlarmType.CORRUPT ? 'CORRUPT' : 'NOSPACE';
		const fact = `the ${kind} alarm of member ${memberText(blocking.memberID)} is active`;
		throw new Failure(EXIT.error, `no member was changed: ${fact}; ${ALARM_REMEDIES[kind]}`);
	}
	return alarms.length > 0;
}

export async function disarmCorrupt(session: Session, { ID }: Member): Promise<void> {
	await session.call(MAINTENANCE.alarm, { action: AlarmAction.DEACTIVATE, memberID: ID ?? null, alarm: pb.AlarmType.CORRUPT });
}

/** Adds a learner. If the cluster has too many, the error includes the remedy. */
export async function addLearner(session: Session, peerUrls: readonly string[]) {
	try {
		return await session.call(CLUSTER.add, { peerURLs: [...peerUrls], isLearner: true });
	} catch (error) {
		const isAtLimit = error instanceof RpcError && error.message === CODES.too_many_learners.text;
		throw isAtLimit ? new Failure(EXIT.error, `${error.message}: ${LEARNER_REMEDY}`) : error;
	}
}

/** Throws if an endpoint would reject one more learner. etcd does not report its limit, so it passes. */
export async function checkLearnerLimit(session: Session, members: readonly Member[]): Promise<void> {
	const learners = members.filter(({ isLearner }) => isLearner).length;
	const urls = (await session.channel()).endpoints.filter((url) => !url.startsWith('unix'));
	for (const facts of await Promise.all(urls.map((url) => factsAt(session, url)))) {
		const limit = facts?.options['max-learners'];
		if (limit !== undefined && learners >= Number(limit)) {
			throw new Failure(
				EXIT.error,
				`no member was replaced: the new member starts as a learner, but --max-learners=${limit} is reached: ${LEARNER_REMEDY}`,
			);
		}
	}
}
