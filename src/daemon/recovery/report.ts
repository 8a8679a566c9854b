/** Formats the output of `quorate recover`, before and after the recovery, as text or JSON. */
import type { Findings } from './findings.ts';
import type { Rebuilt } from './rebuild.ts';
import type { Survivor } from './survivor.ts';

const COLUMNS = ['MEMBER', 'LAST ENTRY', 'TERM', 'COMMITTED', 'LAST WRITTEN', 'DIRECTORY'];
const NUMERIC_COLUMNS = new Set([1, 2, 3]);

export function describeFindings(findings: Findings): string {
	const { survivors, damaged, missing } = findings;
	const rows = survivors.map(({ identity, last, commit, writtenAt, directory }) => [
		identity.name,
		String(last.index),
		String(last.term),
		String(commit),
		showTime(writtenAt),
		directory,
	]);
	const lines = [...inColumns([COLUMNS, ...rows]), ...damaged.map(({ directory, problem }) => `Damaged: ${directory}: ${problem}`)];
	if (missing.length > 0) {
		lines.push(`No data for: ${missing.map(({ id, name }) => name || id).join(', ')}`);
	}
	return `${lines.join('\n')}\n\n${describeLoss(findings)}`;
}

function describeLoss({ survivors: [best], replayed: { certain, end }, verdict, unfinished, missing }: Findings): string {
	const { name } = best.identity;
	if (unfinished.length > 0) {
		return `${name} is already recovered. The other members still have their old directories.\n`;
	}
	if (verdict === 'majority') {
		return `No data is lost: these members form a majority. Start them normally${missing.length === 0 ? '' : ', then replace the missing members'}.\n`;
	}
	if (verdict === 'complete') {
		return `No data is lost: the missing members are not a majority, so they cannot have committed a write on their own. ${name} has every write, up to revision ${end.revision}.\n`;
	}
	const since = best.writtenAt === null ? '' : `          This includes all writes after ${showTime(best.writtenAt)}.\n`;
	return `${name} has the most recent data.
Complete: the recovered data contains every acknowledged write up to revision ${certain.revision} (entry ${certain.index}).
${describeKept(certain.revision, end.revision)}Lost:     any later writes that only the missing members have. Their number is unknown.
${since}`;
}

function describeKept(certain: number, end: number): string {
	const revisions = end - certain === 1 ? `revision ${end}. It` : `revisions ${certain + 1} to ${end}. They`;
	return end === certain ? '' : `Kept:     ${revisions} may or may not have been acknowledged.\n`;
}

function showTime(time: Date | null): string {
	return time === null ? '-' : `${time.toISOString().slice(0, 19).replace('T', ' ')}Z`;
}

function inColumns(rows: readonly (readonly string[])[]): string[] {
	const widths = COLUMNS.map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)));
	return rows.map((row) =>
		row
			.map((text, i) => (NUMERIC_COLUMNS.has(i) ? text.padStart(widths[i] ?? 0) : text.padEnd(widths[i] ?? 0)))
			.join('  ')
			.trimEnd(),
	);
}

export function describeRebuilt({ end, voter, learners }: Rebuilt, { missing }: Pick<Findings, 'missing'>): string {
	const old = [voter, ...learners].flatMap(({ kept }) => (kept === null ? [] : [kept]));
	const steps = [
		`Start ${voter.name} with its usual flags on the data directory ${voter.place}.`,
		...learners.map(({ name, place: directory, memberId, promotesItself }) => {
			const vote = promotesItself
				? 'It is promoted to voter automatically once it has caught up.'
				: `Once it has caught up, run: etcdctl member promote ${memberId}`;
			return `Start ${name} with its usual flags on the data directory ${directory}. ${vote}`;
		}),
		...missing.map(({ id, name, peerUrls }) => {
			const pki = peerUrls.some((url) => url.startsWith('https:')) ? ' (if you use quorate pki, add --pki DIRECTORY)' : '';
			return `Add ${name || id} again, without its old data${pki}: quorate member add ${name || 'NAME'} --join --peer-urls ${peerUrls.join()}`;
		}),
	];
	const kept = old.length === 0 ? '' : `The old directories were kept: ${old.join(', ')}\n`;
	return `Created the new cluster at revision ${end.revision}.\n${steps.map((step, i) => `${i + 1}. ${step}\n`).join('')}${kept}`;
}

export function toJson({ survivors, damaged, missing, replayed: { certain, end }, verdict }: Findings, made: Rebuilt | null): string {
	const [best] = survivors;
	const report = {
		clusterId: best.identity.clusterId,
		best: best.identity.name,
		verdict,
		certain,
		end,
		survivors: survivors.map(toRow),
		damaged,
		missing: missing.map(({ id, name }) => ({ memberId: id, name })),
		made: made === null ? null : { revision: made.end.revision, voter: made.voter, learners: made.learners },
	};
	return `${JSON.stringify(report)}\n`;
}

function toRow({ identity, directory, last, commit, writtenAt }: Survivor): object {
	const { name, memberId } = identity;
	return {
		name,
		memberId,
		directory,
		lastIndex: last.index,
		lastTerm: last.term,
		committedIndex: commit,
		writtenAt: writtenAt?.toISOString() ?? null,
	};
}
