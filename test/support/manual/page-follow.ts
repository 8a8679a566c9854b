/** Executes the steps of a doc page (page-steps.ts) in terminals, and compares their output with the output that the page shows. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PageStep } from './page-steps.ts';
import { killTerminals, MainTerminal, SideTerminal, type Workspace } from './page-terminals.ts';

/** For busy machines. By default etcdctl gives up after 5 s, possibly before a leader is elected. */
const ETCDCTL_COMMAND_TIMEOUT = '60s';

/** Runs the steps in order, then closes all terminals, with Ctrl-C if needed. `printed` receives the output of the main terminal. */
export async function followSteps(steps: readonly PageStep[], workspace: Workspace, printed: (output: string) => void = () => {}): Promise<void> {
	// Hide curl's progress meter, which it does not show on a terminal either.
	writeFileSync(join(workspace.directory, '.curlrc'), 'silent\nshow-error\n');
	const env = { ...workspace.env, CURL_HOME: workspace.directory, ETCDCTL_COMMAND_TIMEOUT };
	const reader = new Reader({ ...workspace, env });
	try {
		for (const step of steps.filter(({ isInstall }) => !isInstall)) {
			printed(await reader.follow(step));
		}
		await reader.leave();
	} finally {
		killTerminals();
	}
}

class Reader {
	readonly #workspace: Workspace;
	readonly #main: MainTerminal;
	readonly #sides = new Map<string, SideTerminal>();
	/** The terminal of the previous commands, and their output if it was the main terminal. */
	#last = { terminal: '', output: '' };
	#programs = 0;

	constructor(workspace: Workspace) {
		this.#workspace = workspace;
		this.#main = new MainTerminal(workspace);
	}

	/** Executes one step, and returns what it printed in the main terminal. */
	async follow(step: PageStep): Promise<string> {
		if (step.language === 'text') {
			await this.#compare(step);
			return '';
		}
		const { terminal, text, location } = step;
		const commands = step.language === 'js' ? this.#program(text) : text;
		if (terminal === '') {
			this.#last = { terminal, output: await this.#main.run(commands, location) };
		} else {
			await this.#sides.get(terminal)?.pressCtrlC();
			this.#sides.set(terminal, new SideTerminal(this.#workspace, commands));
			this.#last = { terminal, output: '' };
		}
		return this.#last.output;
	}

	async leave(): Promise<void> {
		await this.#main.close();
		for (const side of [...this.#sides.values()].reverse()) {
			await side.pressCtrlC();
		}
	}

	async #compare({ terminal, text, location, isExample, isUnordered }: PageStep): Promise<void> {
		const side = this.#sides.get(terminal === '' ? this.#last.terminal : terminal);
		const parts = isUnordered ? text.split('\n') : [text];
		const patterns = parts.map((part) => new RegExp(`^${patternOf(part, isExample)}$`, 'm'));
		if (side !== undefined) {
			await side.shows((output) => endOfMatches(comparable(output, isExample), patterns), `the output shown at ${location}`);
			return;
		}
		const output = comparable(this.#last.output, isExample);
		const unmatched = patterns.reduce((left, pattern) => left.replace(pattern, ''), output);
		assert.ok(
			endOfMatches(output, patterns) !== null && unmatched.trim() === '',
			`${location}: unexpected output; this was printed:\n${this.#last.output}`,
		);
	}

	#program(text: string): string {
		const path = join(this.#workspace.directory, `program-${++this.#programs}.mjs`);
		writeFileSync(path, text);
		return `node ${path}`;
	}
}

/** Normalizes output for comparison: masks IDs, collapses column padding and trailing spaces, and masks numbers in examples. */
function comparable(text: string, isExample: boolean): string {
	const lines = text.replace(/\b[0-9a-f]{11,20}\b/g, 'ID').replace(/[ \t]+/g, ' ');
	const masked = isExample ? lines.replace(/\b(?:\d+(?:\.\d+)*|true|false)\b/g, 'N').replace(/-{3,}/g, '---') : lines;
	return masked.replace(/ +$/gm, '').trimEnd();
}

function patternOf(expected: string, isExample: boolean): string {
	return comparable(expected, isExample)
		.split('\n')
		.map((line) => (line.trim() === '...' ? '(?:.*\n)*?.*' : line.replace(/[\\^$*+?.()|[\]{}]/g, '\\$&').replaceAll('\\.\\.\\.', '.*?')))
		.join('\n');
}

/** Returns the number of lines up to the end of the last match, or null if a pattern does not match yet. */
function endOfMatches(output: string, patterns: readonly RegExp[]): number | null {
	const ends = patterns.map((pattern) => {
		const found = pattern.exec(output);
		return found === null ? Number.NaN : output.slice(0, found.index + found[0].length).split('\n').length;
	});
	return ends.includes(Number.NaN) ? null : Math.max(...ends);
}
