/** The pages of the tested release. */
import { Page } from '../../support/manual/page-machines.ts';
import { installationOf, TESTED } from './sandbox.ts';

/** `name` is relative to docs/how-to. */
export function page(name: string): Page {
	return new Page(name, `${installationOf(TESTED)}/docs`);
}

/** Splits a code block into its commands. */
export function commandsOf(block: string): readonly string[] {
	return block.replace(/\s*\\\n\s*/g, ' ').split('\n');
}
