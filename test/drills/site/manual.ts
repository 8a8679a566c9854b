/** The pages of the manual. */
import { Page } from '../../support/manual/page-machines.ts';

/** `name` is relative to docs/how-to. With `from`, the text before that heading is ignored. */
export function page(name: string, from = ''): Page {
	return new Page(name, { from });
}

/** Splits a code block into its commands. */
export function commandsOf(block: string): readonly string[] {
	return block.replace(/\s*\\\n\s*/g, ' ').split('\n');
}
