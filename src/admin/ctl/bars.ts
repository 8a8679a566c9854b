/** Text charts for the terminal: bars and sparklines, drawn with Unicode block characters. */

const EIGHTHS = ['', '▏', '▎', '▍', '▌', '▋', '▊', '▉'] as const;
const HEIGHTS = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'] as const;

/** `share` is between 0 and 1. Any share above zero draws at least one eighth of a column. */
export function bar(share: number, columns: number): string {
	const wanted = Math.round(Math.min(1, Math.max(0, share)) * columns * EIGHTHS.length);
	const eighths = share > 0 ? Math.max(1, wanted) : 0;
	return `${'█'.repeat(Math.floor(eighths / EIGHTHS.length))}${EIGHTHS[eighths % EIGHTHS.length]}`.padEnd(columns);
}

/** Draws the last `columns` values, scaled from zero to their maximum. A null value leaves a gap. */
export function sparkline(values: readonly (number | null)[], columns: number): string {
	const shown = values.slice(-columns);
	const highest = Math.max(0, ...shown.map((value) => value ?? 0));
	const heightOf = (value: number): string => HEIGHTS[Math.min(HEIGHTS.length - 1, Math.floor((value / highest) * HEIGHTS.length))] ?? ' ';
	return shown.map((value) => (value === null ? ' ' : highest === 0 ? HEIGHTS[0] : heightOf(value))).join('');
}

/** Returns a formatter for counts, such as "1,234,567 keys". */
export function countFormatter(unit: string): (value: number) => string {
	return (value) => `${value.toLocaleString('en')} ${unit}`;
}
