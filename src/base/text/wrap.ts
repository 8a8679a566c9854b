/** Breaks text into indented lines. */

/** Wraps text into indented, newline-terminated lines of at most `columns` characters. */
export function wrap(text: string, indent: string, columns: number): string {
	let line = indent;
	let out = '';
	for (const word of text.split(' ')) {
		if (line.length > indent.length && line.length + 1 + word.length > columns) {
			out += `${line}\n`;
			line = indent;
		}
		line += line.length > indent.length ? ` ${word}` : word;
	}
	return `${out}${line}\n`;
}
