/** Words the verdict on a run or on a comparison, and formats the differences as a table. */
import { showMs } from '../../../base/text/quantities.ts';
import { listOf, titleIn } from '../../../status/member-title.ts';
import { latencyOf } from './comparison.ts';
import { type Change, type Comparison, type Difference, isLimitedByGenerator, labelOf, REQUESTS, type Result, type Table } from './result.ts';

export interface Verdict {
	readonly headline: string;
	readonly details: readonly string[];
}

const CHANGE_TITLES: Readonly<Record<Change['kind'], string>> = {
	setting: 'Settings that differ',
	cluster: 'The clusters differ',
	load: 'The loads differ',
};
const REPEAT = 'The latencies include its delay, so they do not describe the cluster. Repeat that run from an idle machine, or with a lower load.';

/** Returns null for a valid run without a comparison. */
export function verdictOf(result: Result, earlier: Result | null): Verdict | null {
	const { comparison } = result;
	if (comparison === null || earlier === null) {
		return isLimitedByGenerator(result) ? { headline: 'No verdict: the load generator fell behind in this run.', details: [REPEAT] } : null;
	}
	const details = [
		...([result, earlier].some(isLimitedByGenerator) ? [REPEAT] : []),
		...(['slower', 'faster'] as const).flatMap((direction) => largestOf(result, comparison, direction)),
		...failuresOf(result, earlier),
		...describeChanges(comparison.changes, [result, earlier]),
	];
	return { headline: headlineOf(comparison), details };
}

function headlineOf({ verdict, reason, differences }: Comparison): string {
	const count = (wanted: Difference['verdict']): number => differences.filter((each) => each.verdict === wanted).length;
	const total = `of ${differences.length} figures`;
	return {
		none: `No verdict: ${reason}.`,
		'no difference': `No difference: none ${total} changed by more than the noise.`,
		faster: `Faster: ${count('faster')} ${total} improved by more than the noise, and none got worse.`,
		slower: `Slower: ${count('slower')} ${total} got worse by more than the noise, and none improved.`,
		mixed: `Mixed: ${count('faster')} ${total} improved by more than the noise, and ${count('slower')} got worse.`,
	}[verdict];
}

function largestOf({ members }: Result, { differences }: Comparison, direction: 'faster' | 'slower'): readonly string[] {
	const size = (difference: Difference): number => Math.abs(Math.log(ratioOf(difference)));
	const [largest] = differences.filter(({ verdict }) => verdict === direction).sort((a, b) => size(b) - size(a) || 0);
	if (largest === undefined) {
		return [];
	}
	const { percentile, request, member, earlier, now } = largest;
	const figure = `${percentile} of ${REQUESTS[request]} at ${titleIn(members, member)}`;
	const show = (milliseconds: number | null): string => (milliseconds === null ? 'failed' : `${showMs(milliseconds)} ms`);
	return [`Largest ${direction === 'faster' ? 'gain' : 'loss'}: ${figure}, from ${show(earlier)} to ${show(now)} (${showRatio(ratioOf(largest))}).`];
}

/** A short outage affects few batches, so the percentiles alone would hide it. */
function failuresOf(result: Result, earlier: Result): readonly string[] {
	const [now, before] = [result, earlier].map(({ steps }) => steps[0]?.rows.reduce((sum, row) => sum + row.failed + row.unanswered, 0));
	return now === 0 && before === 0 ? [] : [`Requests that did not succeed: ${now} in this run, and ${before} in the earlier one.`];
}

function describeChanges(changes: readonly Change[], runs: readonly Result[]): readonly string[] {
	const lines = Object.entries(CHANGE_TITLES).flatMap(([kind, title]) => {
		const texts = changes.filter((each) => each.kind === kind).map(({ name, earlier, now }) => `${name} from ${earlier} to ${now}`);
		return texts.length === 0 ? [] : [`${title}: ${texts.join('; ')}.`];
	});
	const partial = ['this run', 'the earlier run'].filter((_, i) => runs[i]?.members.some(({ hasAllSettings }) => hasAllSettings !== true));
	if (partial.length > 0) {
		return [...lines, `Not all settings were recorded in ${listOf(partial)}. Only quorate reports them all, and with authentication only to root.`];
	}
	return changes.some(({ kind }) => kind === 'setting') ? lines : ['No setting of the members differs.', ...lines];
}

export function differenceTable({ members, comparison }: Result, earlier: Result): Table {
	const rows = (comparison?.differences ?? []).map((difference) => {
		const { request, percentile, interval, verdict } = difference;
		const member = members.find(({ id }) => id === difference.member);
		const before = earlier.members.find(({ id }) => id === difference.earlierMember);
		return [
			REQUESTS[request],
			`${member === undefined ? '-' : labelOf(member)}${before?.name === member?.name ? '' : `, earlier ${before?.name}`}`,
			percentile,
			showLatency(difference.earlier),
			showLatency(difference.now),
			showRatio(ratioOf(difference)),
			interval === null ? '-' : `${showRatio(latencyOf(interval.low))} to ${showRatio(latencyOf(interval.high))}`,
			verdict === 'none' ? '-' : verdict,
		];
	});
	return [['REQUEST', 'MEMBER', 'FIGURE', 'EARLIER', 'NOW', 'CHANGE', 'INTERVAL', 'VERDICT'], ...rows];
}

export function showLatency(milliseconds: number | null): string {
	return milliseconds === null ? 'failed' : showMs(milliseconds);
}

function ratioOf({ earlier, now }: Difference): number {
	return earlier === now ? 1 : latencyOf(now) / latencyOf(earlier);
}

function showRatio(ratio: number): string {
	const percent = 100 * (ratio - 1);
	const rounded = Number(percent.toFixed(percent < -99 ? 1 : 0));
	return Number.isFinite(percent) ? `${rounded > 0 ? '+' : ''}${rounded} %` : 'failed';
}
