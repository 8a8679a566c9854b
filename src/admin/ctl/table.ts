/** The `table` output format, with the same borders as etcdctl's. */

export type Rows = readonly (readonly string[])[];

export function tableOf(header: readonly string[], rows: Rows): string {
	const titles = header.map((title) => title.toUpperCase().replaceAll('_', ' '));
	const widths = titles.map((title, i) => rows.reduce((widest, row) => Math.max(widest, widthOf(row[i] ?? '')), widthOf(title)));
	const line = (left: string, middle: string, right: string): string =>
		`${left}${widths.map((width) => '─'.repeat(width + 2)).join(middle)}${right}\n`;
	const head = titles.map((title, i) => centered(title, widths[i] ?? 0));
	const body = rows.map((row) => row.map((text, i) => ' '.repeat((widths[i] ?? 0) - widthOf(text)) + text));
	const shown = (cells: readonly string[]): string => `│ ${cells.join(' │ ')} │\n`;
	return `${line('┌', '┬', '┐')}${shown(head)}${line('├', '┼', '┤')}${body.map(shown).join('')}${line('└', '┴', '┘')}`;
}

function centered(text: string, width: number): string {
	const left = Math.floor((width - widthOf(text)) / 2);
	return ' '.repeat(left) + text + ' '.repeat(width - widthOf(text) - left);
}

function widthOf(text: string): number {
	return [...text].length;
}
