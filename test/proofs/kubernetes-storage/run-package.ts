/** Runs one compiled package of Kubernetes' storage tests against one kind of server, and parses the results. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDirectory, removeTempDirectory } from '../../support/cleanup.ts';
import type { Command } from '../../support/members/member.ts';
import { freePort } from '../../support/network/free-ports.ts';
import { run } from '../../support/processes/run.ts';

export interface PackageOptions {
	/** The name of the run in progress lines. */
	readonly label: string;
	readonly binary: string;
	readonly server: Command;
	readonly serversMax: number;
	/** The top-level tests to run, or null for all. */
	readonly tests: readonly string[] | null;
}

/** What a server reported in its own metrics at the end of the case that started it. */
export interface ServerRecord {
	readonly test: string;
	readonly isQuorate: boolean;
	/** The number of gRPC calls. */
	readonly requests: number;
}

export interface PackageRun {
	/** PASS, FAIL or SKIP for each case, which is a test or a subtest. A case that did not finish is absent. */
	readonly cases: ReadonlyMap<string, string>;
	readonly servers: readonly ServerRecord[];
	/** False if the binary panicked, timed out or was killed. */
	readonly isComplete: boolean;
	/** A file with the binary's output. It is kept after the run. */
	readonly logFile: string;
}

const TIMEOUT_MS = 30 * 60_000;
/** Lets the binary print its goroutines after its own timeout. */
const KILL_AFTER_MS = TIMEOUT_MS + 10_000;
const PROGRESS_MS = 20_000;

/** Concurrent runs take their ports one after the other, because concurrent calls of freePort can return the same port. */
let lastPorts: Promise<readonly number[]> = Promise.resolve([]);

export async function runPackage({ label, binary, server, serversMax, tests }: PackageOptions): Promise<PackageRun> {
	const work = makeTempDirectory('kubernetes-storage');
	const records = join(work, 'servers.jsonl');
	writeFileSync(records, '');
	lastPorts = lastPorts.then(() => takePorts(2 * serversMax));
	const ports = await lastPorts;
	const env = { TMPDIR: work, STORAGE_SERVER: JSON.stringify({ command: [server.command, ...server.args], ports, records }) };
	const args = ['-test.v', `-test.timeout=${TIMEOUT_MS}ms`, ...(tests === null ? [] : [`-test.run=^(${tests.join('|')})$`])];
	const readRecords = (): readonly string[] => readFileSync(records, 'utf8').split('\n').slice(0, -1);
	console.log(`progress: ${label}: started`);
	const timer = setInterval(() => console.log(`progress: ${label}: ${readRecords().length} servers used`), PROGRESS_MS);
	const { stdout, stderr } = await run(binary, args, { cwd: work, env, withinMs: KILL_AFTER_MS }).finally(() => clearInterval(timer));
	const servers = readRecords().map((line) => JSON.parse(line) as ServerRecord);
	removeTempDirectory(work);
	const logFile = join('test/results', `kubernetes-storage-${label.replaceAll(/\W+/g, '-')}.log`);
	mkdirSync('test/results', { recursive: true });
	writeFileSync(logFile, `${stdout}\nStandard error:\n${stderr}`);
	const results = [...stdout.matchAll(/^ *--- (PASS|FAIL|SKIP): (\S+) \([\d.]+s\)$/gm)];
	const cases = new Map(results.map(([, result = '', name = '']) => [name, result]));
	return { cases, servers, isComplete: /^(PASS|FAIL)$/m.test(stdout), logFile };
}

async function takePorts(count: number): Promise<readonly number[]> {
	const ports: number[] = [];
	while (ports.length < count) {
		ports.push(await freePort());
	}
	return ports;
}
