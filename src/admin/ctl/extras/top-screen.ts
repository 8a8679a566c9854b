/** Renders the output of `top` as lines of text. On a terminal, the output is limited to the height of the screen. */
import { showMs, showRate, showBytes as showSize } from '../../../clients/status/format.ts';
import { sparkline } from '../bars.ts';
import { escapeControls } from '../display-bytes.ts';
import type { Color } from '../terminal.ts';
import { type Column, tableOf } from './columns.ts';
import { STAGE_LEGEND, stageBar } from './stages.ts';
import { type Quantiles, shortName, type TopCall, type TopFigures, type TopMember } from './top-figures.ts';

export interface TopView {
	readonly figures: TopFigures;
	/** Recent request rates for the sparklines: one value per second, newest last. */
	readonly writes: readonly number[];
	readonly reads: readonly number[];
}

export interface Viewport {
	/** The height in lines, or Infinity if the output is not full-screen. */
	readonly rows: number;
	readonly fit: (text: string) => string;
	readonly paint: (color: Color, text: string) => string;
}

const HISTORY_COLUMNS = 40;
const METHODS_MAX = 5;
const PREFIXES_MAX = 5;
const CLIENTS_MAX = 3;
const SLOW_MAX = 20;
const STAGE_BAR_COLUMNS = 12;
const KEY_MAX = 40;

export function drawTop({ figures, writes, reads }: TopView, { rows, fit, paint }: Viewport): readonly string[] {
	const lines: string[] = [];
	const add = (text: string, color: Color | null = null): void => {
		lines.push(color === null ? fit(text) : paint(color, fit(text)));
	};
	const table = (title: string, columns: readonly Column[], cells: readonly (readonly string[])[]): void => {
		const [head = '', ...body] = tableOf(columns, cells);
		if (body.length > 0 && lines.length + 3 < rows) {
			add('');
			add(`${title}`, 'title');
			add(head, 'strong');
			for (const line of body) {
				add(line);
			}
		}
	};
	add(headline(figures), figures.leader === null ? 'removed' : 'strong');
	for (const problem of figures.problems) {
		add(`! ${problem}`, 'changed');
	}
	add(`writes ${showRate(figures.writesPerSecond).padStart(8)} per second  ${sparkline(writes, HISTORY_COLUMNS)}`);
	add(`reads  ${showRate(figures.readsPerSecond).padStart(8)} per second  ${sparkline(reads, HISTORY_COLUMNS)}`);
	table('Members', MEMBER_COLUMNS, figures.members.map(memberCells));
	table('Requests in the last 10 s', METHOD_COLUMNS, figures.methods.slice(0, METHODS_MAX).map(methodCells));
	const slowRows = Math.min(SLOW_MAX, rows - lines.length - 3);
	table('Busiest prefixes', PREFIX_COLUMNS, figures.prefixes.slice(0, PREFIXES_MAX).map(prefixCells));
	table('Busiest clients', CLIENT_COLUMNS, figures.clients.slice(0, CLIENTS_MAX).map(clientCells));
	table(`Slowest requests in the last minute (${STAGE_LEGEND})`, SLOW_COLUMNS, figures.slow.slice(0, Math.max(0, slowRows)).map(slowCells));
	return lines.slice(0, rows);
}

function headline({ at, cluster, leader, term, members, revision }: TopFigures): string {
	const time = new Date(at).toLocaleTimeString('en-GB');
	const leads = leader === null ? 'NO LEADER' : `leader ${leader}, term ${term}`;
	return `${time}  cluster ${cluster}  ${members.length} ${members.length === 1 ? 'member' : 'members'}  ${leads}  revision ${revision}`;
}

const MEMBER_COLUMNS: readonly Column[] = [
	{ title: 'NAME' },
	{ title: 'ROLE' },
	{ title: 'RTT ms', isNumber: true },
	{ title: 'ACK ms', isNumber: true },
	{ title: 'FSYNC ms', isNumber: true },
	{ title: 'LAG', isNumber: true },
	{ title: 'REQ/s', isNumber: true },
	{ title: 'CPU', isNumber: true },
	{ title: 'MEMORY', isNumber: true },
	{ title: 'DB IN USE', isNumber: true },
];

function memberCells(member: TopMember): readonly string[] {
	const {
		name,
		role,
		isStale,
		trip: rtt,
		acknowledged,
		flush: fsync,
		behind: lag,
		callsPerSecond,
		cpu,
		memoryBytes,
		storeBytes,
		quotaBytes,
	} = member;
	const full = quotaBytes > 0 ? ` (${((100 * storeBytes) / quotaBytes).toFixed(0)} %)` : '';
	return [
		escapeControls(name),
		isStale ? `${role}, silent` : role,
		showQuantiles(rtt),
		showQuantiles(acknowledged),
		showQuantiles(fsync),
		lag === null ? '–' : String(lag),
		showRate(callsPerSecond),
		cpu.toFixed(2),
		showSize(memoryBytes),
		`${showSize(storeBytes)}${full}`,
	];
}

const METHOD_COLUMNS: readonly Column[] = [
	{ title: 'METHOD' },
	{ title: 'REQ/s', isNumber: true },
	{ title: 'p50 / p99 ms', isNumber: true },
	{ title: 'FAILED/s', isNumber: true },
];

function methodCells({ method, perSecond, milliseconds, failedPerSecond }: TopFigures['methods'][number]): readonly string[] {
	return [method, showRate(perSecond), showQuantiles(milliseconds), failedPerSecond === 0 ? '' : showRate(failedPerSecond)];
}

const PREFIX_COLUMNS: readonly Column[] = [{ title: 'WRITES/s', isNumber: true }, { title: 'READS/s', isNumber: true }, { title: 'PREFIX' }];

function prefixCells({ prefix, reads, writes }: TopFigures['prefixes'][number]): readonly string[] {
	return [showRate(writes), showRate(reads), escapeControls(prefix)];
}

const CLIENT_COLUMNS: readonly Column[] = [{ title: 'REQ/s', isNumber: true }, { title: 'ADDRESS' }];

function clientCells({ address, callsPerSecond }: TopFigures['clients'][number]): readonly string[] {
	return [showRate(callsPerSecond), address];
}

export const SLOW_COLUMNS: readonly Column[] = [
	{ title: 'ms', isNumber: true },
	{ title: 'METHOD' },
	{ title: 'KEY' },
	{ title: 'CLIENT' },
	{ title: 'MEMBER' },
	{ title: 'STAGES' },
	{ title: 'TRACE' },
];

export function slowCells({ milliseconds, method, key, client, member, stages, trace }: TopCall): readonly string[] {
	const shown = escapeControls(key);
	return [
		showMs(milliseconds),
		shortName(method),
		shown.length > KEY_MAX ? `${shown.slice(0, KEY_MAX)}…` : shown,
		client,
		escapeControls(member),
		stages === null ? '' : stageBar(stages, STAGE_BAR_COLUMNS),
		trace.slice(0, TRACE_CHARACTERS),
	];
}

/** The number of trace ID characters to show. This many are enough to select a request in `explain`. */
const TRACE_CHARACTERS = 8;

function showQuantiles(quantiles: Quantiles | null): string {
	return quantiles === null ? '–' : `${showMs(quantiles.p50)} / ${showMs(quantiles.p99)}`;
}
