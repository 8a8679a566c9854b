/** Quotes an argument of a command that a message recommends, so that a POSIX shell reads it as one word. */

export function shellWord(text: string): string {
	return /^[\w:/.,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
