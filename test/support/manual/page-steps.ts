/**
 * Parses the code blocks of a doc page into steps that a test can execute. The info string of a block determines how it is run:
 *
 *   sh, js                  commands or a Node program that run to completion
 *   ... terminal=NAME       runs in its own terminal, possibly until Ctrl-C, which the next block in that terminal sends first
 *   ... install             modifies the reader's machine, so only test/fresh-clone runs it
 *   text                    the output of the previous block; "..." matches anything within a line or any lines, and IDs may differ
 *   text terminal=NAME      the next output of that terminal
 *   text example            numbers may differ too
 *   text unordered          the lines may appear in any order
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export interface PageStep {
	readonly language: 'sh' | 'js' | 'text';
	/** Empty for the main terminal. */
	readonly terminal: string;
	readonly isInstall: boolean;
	readonly isExample: boolean;
	readonly isUnordered: boolean;
	/** The second-level heading above the block. */
	readonly section: string;
	readonly text: string;
	/** The block's file and line, such as "docs/tutorial/getting-started.md:12". */
	readonly location: string;
}

const ROOT = new URL('../../../', import.meta.url);
const FENCE = /^(\s*)```(.*)$/;

/** `page` is relative to the repository root. Blocks in other languages are ignored. */
export function stepsOf(page: string): readonly PageStep[] {
	const steps: PageStep[] = [];
	let section = '';
	let open: { readonly tags: readonly string[]; readonly lines: string[]; readonly location: string } | null = null;
	for (const [at, line] of readFileSync(fileURLToPath(new URL(page, ROOT)), 'utf8')
		.split('\n')
		.entries()) {
		const [, , tags] = FENCE.exec(line) ?? [];
		if (tags === undefined) {
			open?.lines.push(line);
			section = open === null && line.startsWith('## ') ? line.slice(3) : section;
		} else if (open === null) {
			open = { tags: tags.trim().split(/\s+/), lines: [], location: `${page}:${at + 1}` };
		} else {
			const [language = ''] = open.tags;
			// Diagrams are text blocks too, so a text block counts as output only after a step in the same section.
			const isOutput = language === 'text' && steps.at(-1)?.section === section;
			if (language === 'sh' || language === 'js' || isOutput) {
				steps.push({ language, ...parseTags(open.tags), section, text: open.lines.join('\n'), location: open.location });
			}
			open = null;
		}
	}
	return steps;
}

/** For a page that expects a running member: prepends the tutorial's steps that start one. */
export function stepsWithMember(page: string): readonly PageStep[] {
	const start = stepsOf('docs/tutorial/getting-started.md').filter(({ section }) => section === '2. Start a member');
	assert.equal(start.length, 2, "expected two steps in the tutorial's section that starts a member: the command and its output");
	return [...start, ...stepsOf(page)];
}

function parseTags(tags: readonly string[]): Pick<PageStep, 'terminal' | 'isInstall' | 'isExample' | 'isUnordered'> {
	const terminal = tags.find((tag) => tag.startsWith('terminal='))?.slice('terminal='.length) ?? '';
	return { terminal, isInstall: tags.includes('install'), isExample: tags.includes('example'), isUnordered: tags.includes('unordered') };
}
