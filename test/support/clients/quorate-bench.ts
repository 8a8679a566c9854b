/** Runs `quorate bench` in its own process, and reads the files that it writes. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RequestName, Result, Row } from '../../../src/admin/ctl/bench/result.ts';
import { makeTempDirectory, trackChild } from '../cleanup.ts';
import { eventually } from '../eventually.ts';
import { type Command, quorateCommand } from '../members/member.ts';
import { cleanEnvironment } from '../processes/run.ts';

export interface BenchOutcome {
	/** Null when a signal ended it. */
	readonly code: number | null;
	readonly stdout: string;
	readonly stderr: string;
	/** The path of the files, without the extension. */
	readonly output: string;
	/** Null if the command wrote no JSON file. */
	readonly result: Result | null;
}

export interface RunningBench {
	readonly ended: Promise<BenchOutcome>;
	/** Resolves when the warm-up is over. */
	measuring(): Promise<unknown>;
	signal(signal: NodeJS.Signals): void;
}

export interface BenchOptions {
	/** The default is this checkout's `quorate`. */
	readonly program?: Command;
	readonly env?: Readonly<Record<string, string>>;
}

export function startBench(
	endpoint: string,
	args: readonly string[],
	{ program = quorateCommand([], 'launcher'), env }: BenchOptions = {},
): RunningBench {
	const cwd = makeTempDirectory('bench');
	const output = join(cwd, 'run');
	const variables = cleanEnvironment({ ETCDCTL_ENDPOINTS: endpoint, ETCDCTL_DIAL_TIMEOUT: '60s', ETCDCTL_COMMAND_TIMEOUT: '60s', ...env });
	const child = spawn(program.command, [...program.args, 'bench', '--output=run', ...args], { cwd, env: variables });
	trackChild(child);
	const texts = { stdout: '', stderr: '' };
	for (const name of ['stdout', 'stderr'] as const) {
		child[name].setEncoding('utf8').on('data', (text: string) => {
			texts[name] += text;
		});
	}
	const ended = new Promise<BenchOutcome>((resolve, reject) => {
		child.once('error', reject).once('close', (code) => {
			const result = existsSync(`${output}.json`) ? JSON.parse(readFileSync(`${output}.json`, 'utf8')) : null;
			resolve({ code, ...texts, output, result });
		});
	});
	const measuring = async (): Promise<void> => {
		await eventually(() => texts.stderr.includes('Measuring') || child.exitCode !== null, { what: 'the end of the warm-up' });
		assert.equal(child.exitCode, null, texts.stderr);
	};
	return { ended, measuring, signal: (signal) => void child.kill(signal) };
}

export function runBench(endpoint: string, args: readonly string[], options: BenchOptions = {}): Promise<BenchOutcome> {
	return startBench(endpoint, args, options).ended;
}

/** Asserts the exit code, and that the command wrote a result. On a busy machine, the generator may fall behind, which must turn a 0 into a 3. */
export function resultOf({ code, stdout, stderr, result }: BenchOutcome, expectedCode = 0): Result {
	const isBehind = /^No verdict: the load generator fell behind/m.test(stdout);
	assert.equal(code, expectedCode === 0 && isBehind ? 3 : expectedCode, `${stdout}${stderr}`);
	assert.ok(result !== null, stderr);
	return result;
}

/** Returns a row of the first step. `name` is the member's name. */
export function rowAt({ members, steps }: Result, name: string, request: RequestName): Row {
	const id = members.find((member) => member.name === name)?.id;
	const row = steps[0]?.rows.find((each) => each.member === id && each.request === request);
	assert.ok(row !== undefined, `no ${request} at ${name}`);
	return row;
}
