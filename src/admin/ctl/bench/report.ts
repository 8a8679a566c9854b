/** Formats a result as tables and sentences, for the terminal and for the page. */
import { showMs } from '../../../base/text/quantities.ts';
import { titleIn } from '../../../status/member-title.ts';
import { escapeControls } from '../display-bytes.ts';
import { tableOf } from '../extras/columns.ts';
import { LATE_MILLISECONDS } from './load.ts';
import { type MemberResult, REQUEST_NAMES, REQUESTS, type Result, type Row, rowOf, type Step, slowestRow } from './result.ts';

/** The first row is the heading. */
export type Table = readonly (readonly string[])[];

const NUMBER_COLUMN = /^(P\d\d|MAX|FAILED|UNANSWERED|RATE|SECONDS)$/;

export function reportLines(result: Result, earlier: Result | null): readonly string[] {
	const tables = tablesOf(result, earlier).flatMap((table) => {
		const [heading = [], ...rows] = table.map((cells) => cells.map(escapeControls));
		const columns = heading.map((title, i) => ({ title, isNumber: NUMBER_COLUMN.test(title), cell: (row: readonly string[]) => row[i] ?? '' }));
		return [...tableOf(columns, rows), ''];
	});
	return [...headingsOf(result, earlier).map(escapeControls), '', ...tables, ...result.notes.map(escapeControls)];
}

export function headingsOf(result: Result, earlier: Result | null): readonly string[] {
	const describe = ({ product, startedAt, valueBytes, steps: [first] }: Result): string =>
		`${product === 'unknown' ? '' : `${product}, `}${startedAt}: ${first?.rate} requests/s of each kind at each member for ${first?.seconds} s, ${valueBytes}-byte values.`;
	if (earlier === null) {
		return [`${describe(result)} Latencies in ms.`];
	}
	const isSameLoad = earlier.valueBytes === result.valueBytes && earlier.steps[0]?.rate === result.steps[0]?.rate;
	const disturbances = earlier.steps.slice(0, 1).flatMap((step) => disturbancesOf(step, earlier.members));
	const before = [`${describe(earlier)}${isSameLoad ? '' : ' The loads differ.'}`, ...disturbances];
	return [`${describe(result)} Latencies in ms.`, ...before.map((line) => `Earlier: ${line}`)];
}

export function tablesOf(result: Result, earlier: Result | null): readonly Table[] {
	const runs = earlier === null ? [result] : [result, earlier];
	const steps = runs.filter((run) => run.limitMilliseconds != null).map((run) => stepTable(run, run === earlier ? 'EARLIER ' : ''));
	return [latencyTable(result, earlier), ...steps];
}

export function labelOf({ name, role }: MemberResult): string {
	return `${name} (${role})`;
}

/** Pairs the members of two runs by position, which puts leader beside leader. Names would not do: the leader moves, and a migration renames. */
function latencyTable(result: Result, earlier: Result | null): Table {
	const positions = Array.from({ length: Math.max(result.members.length, earlier?.members.length ?? 0) }, (_, i) => i);
	const cellsOf = (member: MemberResult | undefined, row: Row | null): readonly string[] => [
		member === undefined ? '-' : labelOf(member),
		...(row === null ? ['-', '-', '-'] : [row.p50, row.p99, row.max].map(showLatency)),
	];
	const rows = REQUEST_NAMES.flatMap((request) =>
		positions.flatMap((i) => {
			const [row = null, before = null] = [result, earlier].map((run) => rowOf(run?.steps[0], run?.members[i], request));
			const cells = [REQUESTS[request], ...cellsOf(result.members[i], row), `${row?.failed ?? '-'}`, `${row?.unanswered ?? '-'}`];
			return row === null && before === null ? [] : [earlier === null ? cells : [...cells, ...cellsOf(earlier.members[i], before)]];
		}),
	);
	return [['REQUEST', 'MEMBER', 'P50', 'P99', 'MAX', 'FAILED', 'UNANSWERED', ...(earlier === null ? [] : ['EARLIER', 'P50', 'P99', 'MAX'])], ...rows];
}

function stepTable({ steps, members }: Result, label: string): Table {
	const rows = steps.map((step) => {
		const slowest = slowestRow(step);
		const total = (count: 'failed' | 'unanswered'): string => `${step.rows.reduce((sum, row) => sum + row[count], 0)}`;
		const figures = slowest === null ? ['-', '-'] : [`${REQUESTS[slowest.request]} at ${titleIn(members, slowest.member)}`, showLatency(slowest.p99)];
		return [`${step.rate}`, step.seconds.toFixed(1), ...figures, total('failed'), total('unanswered')];
	});
	return [['RATE', 'SECONDS', `${label}SLOWEST REQUEST`, 'P99', 'FAILED', 'UNANSWERED'], ...rows];
}

function showLatency(milliseconds: number | null): string {
	return milliseconds === null ? 'failed' : showMs(milliseconds);
}

/** Describes what disturbed a step: errors, elections, and a generator that fell behind. */
export function disturbancesOf({ rate, rows, elections, generator }: Step, members: readonly MemberResult[]): readonly string[] {
	const errors = members.flatMap(({ id, name }) => {
		const error = rows.find(({ member, firstError }) => member === id && firstError !== null)?.firstError;
		return error === undefined ? [] : [`At ${rate} requests/s, requests at ${name} did not succeed, for example: ${error}.`];
	});
	const times = elections.map((second) => `${second.toFixed(1)} s`).join(', ');
	const late = `${generator.late} of ${generator.requests} requests were sent more than ${LATE_MILLISECONDS} ms late, by up to ${showMs(generator.delayMax)} ms`;
	return [
		...errors,
		...(times === '' ? [] : [`At ${rate} requests/s, a leader was elected after ${times}.`]),
		...(generator.late === 0 ? [] : [`At ${rate} requests/s, this machine fell behind: ${late}. The latencies include that delay.`]),
	];
}
