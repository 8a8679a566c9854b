/** Formats a diagnosis as text or JSON. */
import type { Diagnosis, Finding, Severity } from './finding.ts';

export interface Painter {
	paint(colour: 'removed' | 'changed' | 'strong' | 'faint', text: string): string;
}

const COLORS = { critical: 'removed', warning: 'changed' } as const satisfies Record<Severity, string>;
const COLUMN = 10;
const LINE_COLUMNS = 100;
const INDENT = ' '.repeat(COLUMN);

export function diagnosisLines({ seen, findings, unseen, notices = [], plan = [] }: Diagnosis, painter: Painter): readonly string[] {
	const nothing = findings.length === 0 && unseen.length === 0 ? [`No problems found. Checked: ${seen}.`] : [];
	const found = findings.flatMap((finding) => [...linesOf(finding, painter), '']);
	const unchecked = unseen.flatMap(({ where, why }) => wrapped(`${where === '' ? '' : `${where}: `}${why}`, 'unchecked'));
	const noted = notices.flatMap(({ what, why, name, remedy }) => [...wrapped(`${what}. ${why} [${name}]`, 'notice'), ...wrapped(remedy, 'fix')]);
	const next = plan.flatMap((step, i) => wrapped(step, i === 0 ? 'next' : ''));
	return [...nothing, ...(unchecked.length + noted.length + next.length === 0 ? found.slice(0, -1) : found), ...unchecked, ...noted, ...next];
}

export function diagnosisJson({ seen, findings, unseen, notices, plan }: Diagnosis): string {
	return JSON.stringify({ seen, findings, unseen, notices, plan });
}

function linesOf({ severity, name, where, what, why, remedy }: Finding, painter: Painter): readonly string[] {
	const prefix = where === '' || what.includes(where) ? '' : `${where}: `;
	return [
		`${painter.paint(COLORS[severity], severity.padEnd(COLUMN))}${painter.paint('strong', `${prefix}${what}`)} ${painter.paint('faint', `[${name}]`)}`,
		...wrapped(why, ''),
		...wrapped(remedy, 'fix'),
	];
}

/** Wraps at word boundaries to fit a terminal. */
function wrapped(text: string, label: string): readonly string[] {
	const lines: string[] = [];
	let line = '';
	for (const word of text.split(' ')) {
		if (line !== '' && line.length + 1 + word.length > LINE_COLUMNS) {
			lines.push(line);
			line = '';
		}
		line = line === '' ? word : `${line} ${word}`;
	}
	return [...lines, line].map((each, i) => `${i === 0 ? label.padEnd(COLUMN) : INDENT}${each}`);
}
