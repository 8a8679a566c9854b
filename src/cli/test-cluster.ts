/** `quorate test-cluster`: the command-line equivalent of startCluster, for shell scripts and tests in any language. */

import { spawn } from 'node:child_process';
import { fstatSync } from 'node:fs';
import { type CommandSpec, readCommandLine, usageError } from '../base/arguments/command-line.ts';
import { startCluster } from '../clients/testing/cluster.ts';
import { printOrExit } from '../daemon/fatal-exit.ts';
import { exitWith } from '../runtime/process/exit.ts';

const TEST_CLUSTER: CommandSpec = {
	name: 'test-cluster',
	long: `Usage: quorate test-cluster [--members N] [-- COMMAND [ARGUMENT...]]

Starts a cluster of N members (default: 1) for tests, on free ports. Its data is removed on exit.

With a command, runs it with the endpoints in ETCDCTL_ENDPOINTS and exits with its exit code.
Without one, prints the endpoints on one line and runs until the parent process exits or standard input is closed.`,
	flags: [{ name: 'members', type: 'uint', default: '1', range: [1, 9], help: 'Number of members, from 1 to 9.' }],
};
const PARENT_MILLISECONDS = 100;
/** The exit codes that shells use for a command that was not found or was killed by a signal. */
const NOT_FOUND = 127;
const ENDED_BY_SIGNAL = 128;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

export async function runTestCluster(argv: readonly string[]): Promise<void> {
	const read = readCommandLine(TEST_CLUSTER, argv);
	if (read.kind !== 'run') {
		return printOrExit(read);
	}
	const [command, ...args] = read.args;
	if (command !== undefined && read.argsBeforeDashes !== 0) {
		return printOrExit(usageError(TEST_CLUSTER, `unexpected argument ${JSON.stringify(command)}: a command must follow --`));
	}
	const members = Number(read.flags.integer('members'));
	const parent = process.ppid;
	const cluster = await startCluster({ members });
	const endpoints = cluster.endpoints.join(',');
	const code = command === undefined ? await waitForShutdown(endpoints, parent) : await run([command, ...args], endpoints);
	await cluster.stop();
	exitWith(code);
}

function waitForShutdown(endpoints: string, parent: number): Promise<number> {
	process.stdout.write(`${endpoints}\n`);
	return new Promise((resolve) => {
		for (const signal of SIGNALS) {
			process.on(signal, () => resolve(0));
		}
		setInterval(() => process.ppid !== parent && resolve(0), PARENT_MILLISECONDS);
		const input = fstatSync(0);
		if (input.isFIFO() || input.isSocket()) {
			process.stdin.on('end', () => resolve(0)).resume();
		}
	});
}

/** Runs the command and returns its exit code. Signals are forwarded to the command instead of terminating this process. */
function run([command = '', ...args]: readonly string[], endpoints: string): Promise<number> {
	return new Promise((resolve) => {
		const child = spawn(command, args, { stdio: 'inherit', env: { ...process.env, ETCDCTL_ENDPOINTS: endpoints } });
		for (const signal of SIGNALS) {
			process.on(signal, () => child.kill(signal));
		}
		child.once('error', (error) => {
			process.stderr.write(`quorate test-cluster: ${command}: ${error.message}\n`);
			resolve(NOT_FOUND);
		});
		child.once('exit', (code) => resolve(code ?? ENDED_BY_SIGNAL));
	});
}
