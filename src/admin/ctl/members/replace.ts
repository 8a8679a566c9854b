/**
 * The `member replace` command. The new member joins as a learner and catches up. A single membership change then promotes it and removes the old
 * member, so the number of voters never drops. The exception is a new member that reuses the old address: the old member must be removed first.
 * Each step is chosen from the current member list. This covers lost responses. It also supports etcd, where promotion and removal are separate.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { hasCommonUrl } from '../../../base/ip-address.ts';
import { RpcError } from '../../../clients/library/rpc-error.ts';
import { untilSignal } from '../../../clients/signals.ts';
import { shellWord } from '../../../status/shell-word.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { memberText } from '../ids.ts';
import { CLUSTER, MAINTENANCE } from '../methods.ts';
import { ProgressBar } from '../progress-bar.ts';
import { type Session, textOfError } from '../session.ts';
import { checkInvitation, type Invited, invite, joinLines, type Member } from './invitation.ts';
import { findMissingSettings } from './missing-settings.ts';
import { addLearner, checkAlarms, checkLearnerLimit, disarmCorrupt } from './preconditions.ts';

const POLL_MILLISECONDS = 500;
const PROBE_MILLISECONDS = 2_000;
/** Errors that may go away on retry. Any other server error ends the command. */
const TRANSIENT = /in sync with leader|unhealthy cluster|leader changed|no leader|request timed out|too many requests/;

interface Plan {
	readonly old: Member;
	readonly name: string;
	readonly peerUrls: readonly string[];
	/** An existing learner to use, or null to add one. */
	readonly learner: Member | null;
	/** True if the new member reuses the old member's address, so the old member must be removed first. */
	readonly isRebuilt: boolean;
}

export async function replace(context: Context): Promise<void> {
	const { session, out } = context;
	const members = await listMembers(session).catch((error: unknown) => explainQuorumLoss(session, error));
	const plan = planOf(context, members);
	if (plan.isRebuilt && (await isReachable(session, plan.old))) {
		const choice = "stop it first, or pass the new machine's address in --peer-urls";
		throw new Failure(EXIT.error, `${nameOf(plan.old)} is still running at ${(plan.old.clientURLs ?? []).join(',')}: ${choice}`);
	}
	if (plan.learner === null) {
		await checkInvitation(context, plan.name, plan.peerUrls);
	}
	if (plan.isRebuilt) {
		// The old member is removed first, so a rejection of the learner would leave the cluster with one voter fewer.
		await checkLearnerLimit(session, members);
	}
	const stop = untilSignal();
	const replacement = plan.learner === null ? await addReplacement(context, plan) : { member: plan.learner, invited: null };
	try {
		await untilReplaced(context, { replacement: replacement.member, old: plan.old }, stop);
	} catch (error) {
		if (plan.learner === null) {
			await undo(context, replacement);
		}
		if (plan.isRebuilt) {
			context.warn(`${nameOf(plan.old)} has already been removed. To try again: ${addCommand(context, plan)}`);
		}
		throw error;
	}
	// A member rebuilt at the same address may reuse the old data directory, so do not advise deleting that directory.
	const cleanupHint = plan.isRebuilt ? '' : '. If it is still running, it will shut down by itself. Delete its data directory';
	out.line(`${nameOf(plan.old)} has been replaced by ${plan.name} (${memberText(replacement.member.ID)})${cleanupHint}`);
}

/** Returns the command that adds the same member as the plan, with its addresses and a certificate. */
function addCommand({ flags }: Context, { old, name, peerUrls }: Plan): string {
	const values = {
		'--peer-urls': peerUrls.join(),
		'--client-urls': flags.text('client-urls') || (old.clientURLs ?? []).join(),
		'--pki': flags.text('pki'),
	};
	const options = Object.entries(values).filter(([, value]) => value !== '');
	return ['quorate', 'member', 'add', name, '--join', ...options.flat()].map(shellWord).join(' ');
}

/** Always throws. If quorum is lost, replaces the server's generic error with one that lists the reachable voters. */
async function explainQuorumLoss(session: Session, error: unknown): Promise<never> {
	const known = isTransient(error) ? await session.call(CLUSTER.list, { linearizable: false }, PROBE_MILLISECONDS).catch(() => null) : null;
	const voters = (known?.message.members ?? []).filter(({ isLearner }) => !isLearner);
	const isUp = await Promise.all(voters.map((voter) => isReachable(session, voter)));
	const reachable = voters.filter((_, i) => isUp[i]);
	const needed = Math.floor(voters.length / 2) + 1;
	if (reachable.length === 0 || reachable.length >= needed) {
		throw error;
	}
	const fact = `only ${reachable.map(nameOf).join(' and ')} ${reachable.length === 1 ? 'is' : 'are'} reachable, and ${needed} of the ${voters.length} voters are needed`;
	throw new Failure(EXIT.error, `no member was replaced: the cluster has no quorum: ${fact}. Start another voter first`);
}

function planOf({ args, flags }: Context, members: readonly Member[]): Plan {
	const [wanted, newName, ...more] = args;
	if (wanted === undefined || more.length > 0) {
		throw new Failure(EXIT.badArguments, 'member replace takes the name or ID of the old member, and optionally the name of the new one');
	}
	const old = members.find(({ ID, name }) => memberText(ID) === wanted.toLowerCase() || (name && name === wanted));
	if (old === undefined || old.isLearner) {
		const voters = members.filter(({ isLearner }) => !isLearner).map(nameOf);
		throw new Failure(EXIT.error, `${wanted}: must be the name or ID of a voter: ${voters.join(', ')}`);
	}
	const given = flags.text('peer-urls');
	const learner = members.find(({ name, isLearner }) => isLearner && name && name === newName) ?? null;
	if (learner !== null && given === '') {
		return { old, name: learner.name ?? '', peerUrls: learner.peerURLs ?? [], learner, isRebuilt: false };
	}
	const peerUrls = given === '' ? (old.peerURLs ?? []) : given.split(',');
	const isRebuilt = hasCommonUrl(peerUrls, old.peerURLs ?? []);
	const name = newName ?? (isRebuilt ? old.name : '');
	if (!name) {
		throw new Failure(EXIT.badArguments, `the new member needs a name: quorate member replace ${wanted} NAME --peer-urls ${given}`);
	}
	const taken = members.find((member) => member !== old && member.name === name);
	if (taken !== undefined || (!isRebuilt && name === old.name)) {
		throw new Failure(EXIT.badArguments, `${name}: a member with this name already exists`);
	}
	return { old, name, peerUrls, learner: null, isRebuilt };
}

interface Replacement {
	readonly member: Member;
	/** Null if the learner already existed. */
	readonly invited: Invited | null;
}

async function addReplacement(context: Context, { old, name, peerUrls, isRebuilt }: Plan): Promise<Replacement> {
	const { session, out } = context;
	const isCorrupt = await checkAlarms(session, isRebuilt ? old : null);
	if (isRebuilt) {
		await session.call(CLUSTER.remove, { ID: idOf(old) }).catch((error: unknown) => explainRejection(old, error));
		out.line(`${nameOf(old)} was removed, because the new member takes over its address`);
	}
	if (isCorrupt) {
		await disarmCorrupt(session, old);
		out.line('Its CORRUPT alarm was disarmed');
	}
	const { member, members } = (await addLearner(session, peerUrls).catch((error: unknown) => explainRejection(old, error))).message;
	const added = member ?? {};
	try {
		const invited = await invite(context, {
			name,
			peerUrls,
			clientUrls: isRebuilt ? (old.clientURLs ?? []) : null,
			members: members ?? [],
			becomes: 'learner',
		});
		const leftOut = await findMissingSettings(context, invited.addresses, invited.newcomer);
		if (isRebuilt && context.flags.text('client-urls') === '' && (old.clientURLs ?? []).length > 0) {
			// These are not the member's usual URLs if a clone has run in its place.
			context.warn(
				`Without --client-urls, the new member gets the client URLs that the old one last published: ${invited.newcomer.clientUrls.join()}`,
			);
		}
		out.lines([`${name} was added as a learner. Run this on its machine, with quorate installed:`, '', ...joinLines(invited, leftOut), '']);
		out.flush();
		return { member: added, invited };
	} catch (error) {
		await undo(context, { member: added, invited: null });
		throw error;
	}
}

/** Always throws. If the server rejected the change to protect the quorum, adds an explanation to the error. */
function explainRejection(old: Member, error: unknown): never {
	if (error instanceof RpcError && /unhealthy cluster|not enough started members/.test(error.message)) {
		const why = 'the cluster would lose its quorum, because other members are unreachable. Bring them back first';
		throw new Failure(EXIT.error, `${nameOf(old)} was not replaced: ${why} (${error.message})`);
	}
	throw error;
}

interface Pair {
	readonly replacement: Member;
	readonly old: Member;
}

async function untilReplaced(context: Context, { replacement, old }: Pair, stop: AbortSignal): Promise<void> {
	const { session, out, flags } = context;
	const timeoutMs = flags.milliseconds('wait');
	const bar = new ProgressBar((entries) => `${entries} entries`);
	let lastProgress = '';
	let hasStarted = false;
	let deadline = performance.now() + timeoutMs;
	for (;;) {
		if (stop.aborted) {
			throw new Failure(EXIT.error, 'interrupted');
		}
		const state = await step(session, { replacement, old });
		if (state.kind === 'done') {
			bar.end();
			return;
		}
		const progress = state.kind === 'waiting' ? 'waits' : `${state.applied}`;
		if (!hasStarted && progress !== 'waits') {
			hasStarted = true;
			out.line('The new member has started and is catching up.');
			out.flush();
		}
		if (progress !== lastProgress) {
			lastProgress = progress;
			deadline = performance.now() + timeoutMs;
		}
		if (state.kind === 'behind') {
			bar.total = state.total;
			bar.update(state.applied);
		}
		if (performance.now() > deadline) {
			bar.end();
			const what = state.kind === 'waiting' ? 'the new member has not started' : `the new member is not catching up (${state.reason})`;
			throw new Failure(EXIT.error, `${what}; the --wait timeout has expired`);
		}
		await sleep(POLL_MILLISECONDS, undefined, { signal: stop }).catch(() => {});
	}
}

type State =
	| { readonly kind: 'done' }
	| { readonly kind: 'waiting' }
	| { readonly kind: 'behind'; readonly applied: number; readonly total: number; readonly reason: string };

/** Reads the member list, then promotes the new member or removes the old one, whichever is still pending. */
async function step(session: Session, { replacement, old }: Pair): Promise<State> {
	const members = await listMembers(session).catch((error: unknown) => {
		if (!isTransient(error)) {
			throw error;
		}
		return null;
	});
	const same = (member: Member) => (each: Member) => memberText(each.ID) === memberText(member.ID);
	const now = members?.find(same(replacement));
	if (members === null || (now?.isLearner && !now.name)) {
		return { kind: 'waiting' };
	}
	if (now === undefined) {
		throw new Failure(EXIT.error, `the new member (${memberText(replacement.ID)}) was removed by another client`);
	}
	const isOldPresent = members.some(same(old));
	try {
		if (now.isLearner) {
			const { message } = await session.call(CLUSTER.promote, { ID: idOf(replacement), ...(isOldPresent ? { replaces: idOf(old) } : {}) });
			return message.members?.some(same(old)) ? { kind: 'waiting' } : { kind: 'done' };
		}
		if (isOldPresent) {
			await session.call(CLUSTER.remove, { ID: idOf(old) });
		}
		return { kind: 'done' };
	} catch (error) {
		if (!isTransient(error)) {
			throw error;
		}
		return { kind: 'behind', ...(await progressOf(session, now)), reason: textOfError(error) };
	}
}

/** A lost response also counts as transient, because the next member list shows whether the change was applied. */
function isTransient(error: unknown): boolean {
	return error instanceof RpcError && (TRANSIENT.test(error.message) || !error.message.startsWith('etcdserver:'));
}

async function progressOf(session: Session, member: Member): Promise<{ readonly applied: number; readonly total: number }> {
	const [own, others] = await Promise.all([statusOf(session, member), session.call(MAINTENANCE.status, {}, PROBE_MILLISECONDS).catch(() => null)]);
	return { applied: Number(own?.raftAppliedIndex ?? 0), total: Number(others?.message.raftIndex ?? 0) };
}

async function isReachable(session: Session, member: Member): Promise<boolean> {
	return (await statusOf(session, member)) !== null;
}

async function statusOf(session: Session, { clientURLs, ID }: Member) {
	for (const url of clientURLs ?? []) {
		const status = await session.withMember(url, (member) => member.call(MAINTENANCE.status, {}, PROBE_MILLISECONDS)).catch(() => null);
		// Check the member ID. When dialed from this machine, an advertised URL such as localhost may reach a different member.
		if (status !== null && memberText(status.message.header?.member_id) === memberText(ID)) {
			return status.message;
		}
	}
	return null;
}

/** Removes the member that this command added, but only if it is still a learner. */
async function undo({ session, warn }: Context, { member, invited }: Replacement): Promise<void> {
	try {
		await invited?.withdraw();
		const now = (await listMembers(session)).find(({ ID }) => memberText(ID) === memberText(member.ID));
		if (now?.isLearner) {
			await session.call(CLUSTER.remove, { ID: idOf(member) });
			warn(`The new member (${memberText(member.ID)}) was removed.`);
		}
	} catch (error) {
		warn(`Failed to remove the new member; run: quorate member remove ${memberText(member.ID)} (${textOfError(error)})`);
	}
}

async function listMembers(session: Session): Promise<readonly Member[]> {
	return (await session.call(CLUSTER.list, { linearizable: true })).message.members ?? [];
}

function idOf({ ID }: Member) {
	return ID ?? null;
}

function nameOf({ ID, name }: Member): string {
	return name ? `${name} (${memberText(ID)})` : memberText(ID);
}
