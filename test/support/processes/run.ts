/** Runs a command to completion, such as curl, etcdctl, or a server that must refuse to start. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { trackChild } from '../cleanup.ts';

export interface RunResult {
	/** Null when a signal ended it. */
	readonly code: number | null;
	readonly signal: NodeJS.Signals | null;
	readonly stdout: string;
	readonly stderr: string;
}

export interface RunOptions {
	readonly env?: Readonly<Record<string, string>>;
	readonly input?: string;
	readonly cwd?: string;
	/** The timeout after which the command is killed. The result then has the signal SIGKILL. */
	readonly withinMs?: number;
}

const WITHIN_MS = 120_000;

/**
 * Returns this process's environment without the variables of etcd and quorate, which would configure the child. It also drops the variables of
 * Node's test runner and compile cache, because a server has its own compile cache.
 */
export function cleanEnvironment(more: Readonly<Record<string, string>> = {}): Record<string, string | undefined> {
	const kept = Object.entries(process.env).filter(([name]) => !/^((ETCD|ETCDCTL|QUORATE)_|NODE_TEST_CONTEXT$|NODE_COMPILE_CACHE$)/.test(name));
	return { ...Object.fromEntries(kept), ...more };
}

export function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
	return new Promise((resolve, reject) => {
		const child = spawn(command, args, { env: cleanEnvironment(options.env), cwd: options.cwd, stdio: 'pipe' });
		trackChild(child);
		let stdout = '';
		let stderr = '';
		child.stdout.setEncoding('utf8').on('data', (text: string) => {
			stdout += text;
		});
		child.stderr.setEncoding('utf8').on('data', (text: string) => {
			stderr += text;
		});
		const timer = setTimeout(() => child.kill('SIGKILL'), options.withinMs ?? WITHIN_MS);
		child.once('error', (error) => {
			clearTimeout(timer);
			reject(new Error(`${command} cannot be run: ${error.message}`, { cause: error }));
		});
		child.once('close', (code, signal) => {
			clearTimeout(timer);
			resolve({ code, signal, stdout, stderr });
		});
		// A command may exit without reading its input, which is not an error.
		child.stdin.on('error', () => {});
		child.stdin.end(options.input ?? '');
	});
}

/** Returns the trimmed standard output. If the command fails, the test fails with all its output. */
export async function outputOf(command: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
	const { code, stdout, stderr } = await run(command, args, options);
	assert.equal(code, 0, `${command}: ${stdout}${stderr}`);
	return stdout.trim();
}
