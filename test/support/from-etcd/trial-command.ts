/** Runs `quorate trial` as a user would, and checks after each run that it has left nothing behind. */
import assert from 'node:assert/strict';
import { readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { orNull } from '../../../src/base/reason.ts';
import { makeTempDirectory } from '../cleanup.ts';
import { PLACEMENT, quorateCommand } from '../members/member.ts';
import { ServerProcess } from '../processes/server-process.ts';

export const REPLAYING = "Replaying etcd's live writes";

export class TrialCommand extends ServerProcess {
	readonly directory: string;

	/** `start` resolves at the first line that contains `step`. */
	constructor(args: readonly string[], { step = '', env = {}, directory = makeTempDirectory('parent') } = {}) {
		const command = quorateCommand(['trial', `--dir=${directory}`, `--placement=${PLACEMENT}`, ...args], 'launcher');
		super({ name: 'trial', ...command, env, isReady: (line) => line.includes(step), readyWithinMs: 600_000 });
		this.directory = directory;
	}

	get workspace(): string {
		return join(this.directory, readdirSync(this.directory)[0]);
	}

	/** The processes whose working directory is the workspace. */
	get processes(): readonly string[] {
		return readdirSync('/proc').filter((pid) => orNull(() => readlinkSync(`/proc/${pid}/cwd`))?.startsWith(`${this.directory}/`));
	}

	/** Waits for the exit with this code. `report` is set with --json. */
	async finish(exitCode: number) {
		const { code } = await this.ended;
		const output = this.lines.slice(1, -1).join('\n');
		assert.equal(code, exitCode, output);
		assert.deepEqual(readdirSync(this.directory), []);
		assert.deepEqual(this.processes, []);
		return { output, report: JSON.parse(this.lines.find((line) => line.startsWith('{')) ?? 'null') };
	}
}

export async function startTrial(...parameters: ConstructorParameters<typeof TrialCommand>): Promise<TrialCommand> {
	const trial = new TrialCommand(...parameters);
	await trial.start();
	return trial;
}

export async function runTrial(exitCode: number, ...parameters: ConstructorParameters<typeof TrialCommand>) {
	return (await startTrial(...parameters)).finish(exitCode);
}

/** Returns the number of gRPC calls that etcd has started between two pages of its metrics, by method. */
export function callsBetween(before: string, after: string): Record<string, number> {
	const counts = (page) => [...page.matchAll(/^grpc_server_started_total\{grpc_method="(\w+)",grpc_service="(.*?)".*\} (.+)$/gm)];
	const earlier = new Map(counts(before).map(([, method, service, count]) => [service + method, Number(count)]));
	const added = counts(after).map(([, method, service, count]) => [method, count - (earlier.get(service + method) ?? 0)]);
	return Object.fromEntries(added.filter(([, count]) => count > 0));
}
