/** The `member add --join` command: adds a learner, and prints a one-time token that the new machine uses to join the cluster. */
import { areSameUrls } from '../../../base/ip-address.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { formatOf } from '../global-flags.ts';
import { memberText } from '../ids.ts';
import { CLUSTER } from '../methods.ts';
import { checkInvitation, invite, joinLines, type Member, type NewMember } from './invitation.ts';
import { findMissingSettings } from './missing-settings.ts';
import { addLearner, checkAlarms } from './preconditions.ts';

const ADDED_AS: Readonly<Record<NewMember['becomes'], string>> = {
	voter: 'a learner, and becomes a voter once it has caught up',
	learner: 'a learner',
	replica: 'a read replica',
};

export async function addByToken(context: Context, name: string, peerUrls: readonly string[]): Promise<void> {
	const { session, flags, out } = context;
	const isJson = formatOf(flags) === 'json';
	await checkInvitation(context, name, peerUrls);
	await checkAlarms(session, null);
	const before = (await session.call(CLUSTER.list, { linearizable: true })).message.members ?? [];
	const others = before.filter(({ peerURLs }) => !areSameUrls(peerURLs ?? [], peerUrls));
	if (others.some((member) => member.name === name)) {
		throw new Failure(EXIT.badArguments, `${name}: a member with this name already exists`);
	}
	// Reuse a learner that was added at these peer URLs but never started. Its join token may have been lost or may have expired.
	const unstarted = before.find((member) => !others.includes(member) && member.isLearner && !member.name);
	const member: Member = unstarted ?? (await addLearner(session, peerUrls)).message.member ?? {};
	const becomes = flags.isOn('read-replica') ? 'replica' : flags.isOn('learner') ? 'learner' : 'voter';
	const invited = await invite(context, { name, peerUrls, clientUrls: null, members: [...others, member], becomes });
	const leftOut = await findMissingSettings(context, invited.addresses, invited.newcomer);
	if (isJson) {
		out.line(JSON.stringify({ id: memberText(member.ID), name, join: invited.addresses, token: invited.token, leftOut }));
		return;
	}
	out.lines([
		`Member ${memberText(member.ID)} was added as ${ADDED_AS[becomes]}.`,
		'Run this on its machine, with quorate installed. The token can be used once:',
		'',
		...joinLines(invited, leftOut),
	]);
}
