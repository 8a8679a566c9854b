/** Inspects the surviving data directories of a cluster, picks the one to recover from, and determines what may have been lost. Read-only. */
import { assert } from '../../base/assert.ts';
import { FatalError, type FatalReason } from '../../base/exit-codes.ts';
import type { MemberRecord } from '../../state/members/record.ts';
import { type Replayed, replay } from './replay.ts';
import { type Survivor, surveyDirectory } from './survivor.ts';
import { certainIndex, judge, missingMembers, rankSurvivors, type Verdict } from './verdict.ts';

export interface Damaged {
	readonly directory: string;
	readonly problem: string;
}

/** A surviving member that rejoins the new cluster without its data. */
export interface RejoiningMember {
	readonly survivor: Survivor;
	readonly peerUrls: readonly string[];
}

export interface Findings {
	/** The readable directories, most up to date first. */
	readonly survivors: readonly [Survivor, ...Survivor[]];
	readonly damaged: readonly Damaged[];
	/** The result of replaying the most up-to-date survivor's log. */
	readonly replayed: Replayed;
	readonly verdict: Verdict;
	readonly missing: readonly MemberRecord[];
	/** The members that rejoin the new cluster. */
	readonly others: readonly RejoiningMember[];
	/** Members that an interrupted recovery added to the new cluster before it had created their new directories. */
	readonly unfinished: readonly { readonly survivor: Survivor; readonly record: MemberRecord }[];
}

const DAMAGE: readonly FatalReason[] = ['log_damaged', 'log_lost', 'store_damaged'];

/** Throws FatalError if the directories are not from one cluster, or none is intact. */
export function investigate(directories: readonly string[]): Findings {
	const faults: { readonly directory: string; readonly error: FatalError }[] = [];
	const orRecordDamage = <T>(directory: string, work: () => T): T | null => {
		try {
			return work();
		} catch (error) {
			if (!(error instanceof FatalError && DAMAGE.includes(error.reason))) {
				throw error;
			}
			faults.push({ directory, error });
			return null;
		}
	};
	const found = directories.map((directory) => orRecordDamage(directory, () => surveyDirectory(directory)));
	let survivors = rankSurvivors(found.filter((each) => each !== null));
	checkSameCluster(survivors);
	for (let [best] = survivors; best !== undefined; [best] = survivors) {
		const { directory } = best;
		const [certain, tried] = [certainIndex(survivors), best];
		const replayed = orRecordDamage(directory, () => replay(tried, certain));
		if (replayed !== null) {
			const damaged = faults.map((fault) => ({ directory: fault.directory, problem: fault.error.message }));
			return { ...concludeFrom([best, ...survivors.slice(1)], replayed), damaged };
		}
		// Treat a corrupt directory as lost, and stop relying on its commit index.
		survivors = survivors.slice(1);
	}
	const [first] = faults;
	assert(first !== undefined, 'no intact directory, but no error was recorded');
	throw first.error;
}

function concludeFrom(survivors: Findings['survivors'], replayed: Replayed): Omit<Findings, 'damaged'> {
	const [best, ...remaining] = survivors;
	const recordOf = ({ identity }: Survivor): MemberRecord | undefined => replayed.members.find(({ id }) => id === identity.memberId);
	if (recordOf(best) === undefined) {
		throw new FatalError(
			'member_removed',
			`${best.directory}: ${best.identity.name} was removed from its cluster, and none of the other directories is more up to date: pass the directories of the other members`,
		);
	}
	const others = remaining.flatMap((survivor) => {
		const record = recordOf(survivor);
		return record === undefined ? [] : [{ survivor, peerUrls: record.peerUrls }];
	});
	const waiting = replayed.members.filter(({ learner, name }) => learner && name === '');
	const unfinished = remaining.flatMap((survivor) => {
		const urls = replayed.removed.includes(survivor.identity.memberId) ? urlsOf(survivor) : null;
		const record = waiting.find(({ peerUrls }) => peerUrls.join() === urls);
		return record === undefined ? [] : [{ survivor, record }];
	});
	return { survivors, replayed, verdict: judge(survivors, replayed), missing: missingMembers(survivors, replayed), others, unfinished };
}

/** Returns the peer URLs according to the survivor's own store. */
function urlsOf(survivor: Survivor): string | null {
	const { members } = replay(survivor, survivor.commit);
	return members.find(({ id }) => id === survivor.identity.memberId)?.peerUrls.join() ?? null;
}

function checkSameCluster(survivors: readonly Survivor[]): void {
	for (const [i, { directory, identity }] of survivors.entries()) {
		const other = survivors[i + 1];
		if (other !== undefined && other.identity.clusterId !== identity.clusterId) {
			const clusters = `${directory} belongs to cluster ${identity.clusterId}, ${other.directory} to ${other.identity.clusterId}`;
			throw new FatalError('data_dir_foreign', `all directories must belong to the same cluster: ${clusters}`);
		}
		const twin = survivors.slice(i + 1).find((each) => each.identity.memberId === identity.memberId);
		if (twin !== undefined) {
			const rule = `pass only one of them; ${directory} is at least as up to date`;
			throw new FatalError('data_dir_foreign', `${directory} and ${twin.directory} both belong to member ${identity.name}: ${rule}`);
		}
	}
}
