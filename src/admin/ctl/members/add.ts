/** `member add --join` and `member add --like`: add a learner, and print how to start it with a one-time token or a folder (handover.ts). */
import { areSameUrls } from '../../../base/ip-address.ts';
import { untilSignal } from '../../../clients/signals.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { formatOf } from '../global-flags.ts';
import { memberText } from '../ids.ts';
import { prepareHandover } from './handover.ts';
import { checkNewMember, type Member, type NewMember } from './new-member.ts';
import { addLearner, checkAlarms } from './preconditions.ts';
import { listMembers, undo, untilPromoted } from './promotion.ts';

const ADDED_AS: Readonly<Record<NewMember['becomes'], string>> = {
	voter: 'a learner, and becomes a voter once it has caught up',
	learner: 'a learner',
	replica: 'a read replica',
};

export async function addMachine(context: Context, name: string, peerUrls: readonly string[]): Promise<void> {
	const { session, flags, out } = context;
	const isJson = formatOf(flags) === 'json';
	const hasToken = flags.isOn('join');
	if (hasToken && flags.isGiven('like')) {
		throw new Failure(EXIT.badArguments, '--join and --like exclude each other: the new member gets either a join token or a folder');
	}
	checkNewMember(context, name, peerUrls);
	await checkAlarms(session, null);
	const before = await listMembers(session);
	const others = before.filter(({ peerURLs }) => !areSameUrls(peerURLs ?? [], peerUrls));
	if (others.some((member) => member.name === name)) {
		throw new Failure(EXIT.badArguments, `${name}: a member with this name already exists`);
	}
	const becomes = flags.isOn('read-replica') ? 'replica' : flags.isOn('learner') ? 'learner' : 'voter';
	const handover = await prepareHandover(context, { name, peerUrls, clientUrls: [], members: others, becomes });
	// Reuse a learner that was added at these peer URLs but never started. Its join token may have been lost or may have expired.
	const unstarted = before.find((member) => !others.includes(member) && member.isLearner && !member.name);
	let learner: Member;
	try {
		learner = unstarted ?? (await addLearner(session, peerUrls)).message.member ?? {};
	} catch (error) {
		handover.removeFolder();
		throw error;
	}
	const id = memberText(learner.ID);
	const { lines, json } = await handover.deliver();
	const instruction = `${handover.instruction}${hasToken ? '. The token can be used once' : ''}:`;
	out.lines(isJson ? [JSON.stringify({ id, name, ...json })] : [`Member ${id} was added as ${ADDED_AS[becomes]}.`, instruction, '', ...lines]);
	// A member with a token promotes itself.
	if (!hasToken && becomes === 'voter') {
		const stop = untilSignal();
		const report = (line: string): void => (isJson ? context.warn(line) : out.line(line));
		report('\nLeave this command running, because it promotes the member.');
		out.flush();
		await untilPromoted(context, { learner, old: null }, stop, report).catch(async (error: unknown) => {
			await undo(context, learner, handover);
			throw error;
		});
		report(`${name} (${id}) is now a voter`);
	}
}
