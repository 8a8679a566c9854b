/** Simulates the terminals of a reader who follows a doc page. Each runs bash, records its output, and handles Ctrl-C like a real terminal. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { trackChild } from '../cleanup.ts';
import { eventually } from '../eventually.ts';
import { cleanEnvironment } from '../processes/run.ts';
import { waitingFor } from '../waits.ts';

export interface Workspace {
	readonly directory: string;
	readonly env: Readonly<Record<string, string>>;
}

const DONE = 'the block is done';
const STOP_MS_MAX = 10_000;
const SHOWN_WITHIN_MS = 60_000;
/** Each terminal has its own process group, which is killed when this process exits. */
const groups = new Set<number>();
process.once('exit', killTerminals);

/** Needed after a failure, because running commands would keep this process alive. */
export function killTerminals(): void {
	for (const group of groups) {
		signalGroup(group, 'SIGKILL');
	}
	groups.clear();
}

function start({ directory, env }: Workspace, args: readonly string[]): ChildProcess {
	const child = spawn('bash', args, { cwd: directory, env: cleanEnvironment(env), stdio: 'pipe', detached: true });
	trackChild(child);
	const { pid } = child;
	if (pid !== undefined) {
		groups.add(pid);
	}
	return child;
}

/** Returns false if the group has no processes left. */
function signalGroup(group: number, signal: NodeJS.Signals | 0): boolean {
	try {
		return process.kill(-group, signal);
	} catch (error) {
		assert.equal((error as NodeJS.ErrnoException).code, 'ESRCH');
		return false;
	}
}

/** Runs blocks to completion, one after another, in a single shell, so that exported variables carry over. */
export class MainTerminal {
	readonly #workspace: Workspace;
	readonly #shell: ChildProcess;
	readonly #stdoutLines: AsyncIterator<string>;
	#blocks = 0;

	constructor(workspace: Workspace) {
		this.#workspace = workspace;
		this.#shell = start(workspace, ['-e', '-o', 'pipefail']);
		assert.ok(this.#shell.stdout !== null);
		this.#stdoutLines = createInterface({ input: this.#shell.stdout })[Symbol.asyncIterator]();
	}

	/** Returns only the standard output, because expected outputs do not include warnings. If a command fails, the error shows both streams. */
	async run(commands: string, what: string): Promise<string> {
		const path = join(this.#workspace.directory, `.block-${++this.#blocks}`);
		writeFileSync(`${path}.sh`, commands);
		this.#shell.stdin?.write(`. ${path}.sh < /dev/null > ${path}.out 2> ${path}.err; echo '${DONE}'\n`);
		const { value } = await waitingFor(what, this.#stdoutLines.next());
		const [output = '', errors = ''] = ['out', 'err'].map((kind) => readFileSync(`${path}.${kind}`, 'utf8'));
		assert.equal(value, DONE, `${what} failed:\n${commands}\n${output}\n${errors}`);
		return output;
	}

	async close(): Promise<void> {
		const closed = once(this.#shell, 'close');
		this.#shell.stdin?.end('exit 0\n');
		await waitingFor('the main terminal to close', closed);
		assert.equal(signalGroup(this.#shell.pid ?? 0, 0), false, 'the page left a background process running');
		groups.delete(this.#shell.pid ?? 0);
	}
}

/** Runs a single block, which may continue until Ctrl-C. */
export class SideTerminal {
	readonly #child: ChildProcess;
	readonly #closed: Promise<unknown>;
	#output = '';

	constructor(workspace: Workspace, commands: string) {
		this.#child = start(workspace, ['-e', '-c', commands]);
		this.#child.stdin?.end();
		this.#closed = once(this.#child, 'close');
		for (const stream of [this.#child.stdout, this.#child.stderr]) {
			stream?.setEncoding('utf8').on('data', (text: string) => {
				this.#output += text;
			});
		}
	}

	/** Waits for the expected output, and consumes it. `endOf` returns the number of lines to consume, or null if the output has not appeared yet. */
	async shows(endOf: (output: string) => number | null, what: string): Promise<void> {
		try {
			const lines = await eventually(() => endOf(this.#output), { what, withinMs: SHOWN_WITHIN_MS });
			this.#output = this.#output.split('\n').slice(lines).join('\n');
		} catch (error) {
			throw new Error(`${what} did not appear; the terminal shows:\n${this.#output.slice(-4_000)}`, { cause: error });
		}
	}

	async pressCtrlC(): Promise<void> {
		const group = this.#child.pid ?? 0;
		const timer = setTimeout(() => signalGroup(group, 'SIGKILL'), STOP_MS_MAX);
		signalGroup(group, 'SIGINT');
		await waitingFor('a terminal to stop after Ctrl-C', this.#closed);
		clearTimeout(timer);
		groups.delete(group);
	}
}
