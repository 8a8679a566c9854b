/**
 * Waits until a new learner has caught up and promotes it, or removes it again. Each step is chosen from the current member list. This covers lost
 * responses. It also supports etcd, where the promotion and the removal of the old member are separate.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { RpcError } from '../../../clients/library/rpc-error.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { memberText } from '../ids.ts';
import { CLUSTER, MAINTENANCE } from '../methods.ts';
import { ProgressBar } from '../progress-bar.ts';
import { type Session, textOfError } from '../session.ts';
import type { Handover } from './handover.ts';
import type { Member } from './new-member.ts';

const POLL_MILLISECONDS = 500;
export const PROBE_MILLISECONDS = 2_000;
/** Errors that may go away on retry. Any other server error ends the command. */
const TRANSIENT = /in sync with leader|unhealthy cluster|leader changed|no leader|request timed out|too many requests/;

interface Pair {
	readonly learner: Member;
	/** The voter to remove in the same change, or null. */
	readonly old: Member | null;
}

/** `report` prints a line of progress. */
export async function untilPromoted(context: Context, { learner, old }: Pair, stop: AbortSignal, report: (line: string) => void): Promise<void> {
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
		const state = await step(session, { learner, old });
		if (state.kind === 'done') {
			bar.end();
			return;
		}
		const progress = state.kind === 'waiting' ? 'waits' : `${state.applied}`;
		if (!hasStarted && progress !== 'waits') {
			hasStarted = true;
			report('The new member has started and is catching up.');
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
async function step(session: Session, { learner, old }: Pair): Promise<State> {
	const members = await listMembers(session).catch((error: unknown) => {
		if (!isTransient(error)) {
			throw error;
		}
		return null;
	});
	const same = (member: Member) => (each: Member) => memberText(each.ID) === memberText(member.ID);
	const now = members?.find(same(learner));
	if (members === null || (now?.isLearner && !now.name)) {
		return { kind: 'waiting' };
	}
	if (now === undefined) {
		throw new Failure(EXIT.error, `the new member (${memberText(learner.ID)}) was removed by another client`);
	}
	const leaving = old !== null && members.some(same(old)) ? old : null;
	try {
		if (now.isLearner) {
			const { message } = await session.call(CLUSTER.promote, { ID: idOf(learner), ...(leaving === null ? {} : { replaces: idOf(leaving) }) });
			return leaving !== null && message.members?.some(same(leaving)) ? { kind: 'waiting' } : { kind: 'done' };
		}
		if (leaving !== null) {
			await session.call(CLUSTER.remove, { ID: idOf(leaving) });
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
export function isTransient(error: unknown): boolean {
	return error instanceof RpcError && (TRANSIENT.test(error.message) || !error.message.startsWith('etcdserver:'));
}

async function progressOf(session: Session, member: Member): Promise<{ readonly applied: number; readonly total: number }> {
	const [own, others] = await Promise.all([statusOf(session, member), session.call(MAINTENANCE.status, {}, PROBE_MILLISECONDS).catch(() => null)]);
	return { applied: Number(own?.raftAppliedIndex ?? 0), total: Number(others?.message.raftIndex ?? 0) };
}

export async function statusOf(session: Session, { clientURLs, ID }: Member) {
	for (const url of clientURLs ?? []) {
		const status = await session.withMember(url, (member) => member.call(MAINTENANCE.status, {}, PROBE_MILLISECONDS)).catch(() => null);
		// Check the member ID. When dialed from this machine, an advertised URL such as localhost may reach a different member.
		if (status !== null && memberText(status.message.header?.member_id) === memberText(ID)) {
			return status.message;
		}
	}
	return null;
}

/** Removes the member that this command added, and its folder, but only if it is still a learner. `member` is null if none was added. */
export async function undo({ session, warn }: Context, member: Member | null, handover: Handover): Promise<void> {
	if (member === null) {
		return handover.removeFolder();
	}
	try {
		await handover.withdrawToken();
		const now = (await listMembers(session)).find(({ ID }) => memberText(ID) === memberText(member.ID));
		if (now?.isLearner) {
			await session.call(CLUSTER.remove, { ID: idOf(member) });
			handover.removeFolder();
			warn(`The new member (${memberText(member.ID)}) was removed.`);
		}
	} catch (error) {
		warn(`Failed to remove the new member; run: quorate member remove ${memberText(member.ID)} (${textOfError(error)})`);
	}
}

export async function listMembers(session: Session): Promise<readonly Member[]> {
	return (await session.call(CLUSTER.list, { linearizable: true })).message.members ?? [];
}

export function idOf({ ID }: Member) {
	return ID ?? null;
}
