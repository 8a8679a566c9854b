/**
 * Runs the examples with a CLI and records its output. Values that differ between any two clusters are masked, so that transcripts can be compared.
 */
import { Readable, Writable } from 'node:stream';
import { run } from '../../support/processes/run.ts';
import { EXAMPLES, type Example } from './examples.ts';

export interface ExampleResult {
	readonly line: string;
	readonly code: number | null;
	readonly stdout: string;
	/** True if the command wrote to stderr. The text is not compared (known-differences.md, `ctl-errors`). */
	readonly complains: boolean;
}
export type Transcript = Readonly<Record<string, readonly ExampleResult[]>>;
export type Program = (
	args: readonly string[],
	input: string,
) => Promise<{ readonly code: number | null; readonly stdout: string; readonly stderr: string }>;

/** On a busy machine, checking a password can take longer than the default timeouts. */
const LONG_TIMEOUTS = ['--dial-timeout=60s', '--command-timeout=60s'];

/** Masks member, cluster and lease IDs, log positions, sizes and durations. Revisions are not masked, because every store starts empty. */
const RULES: readonly (readonly [RegExp, string])[] = [
	// One rule covers decimal and hexadecimal IDs, since a run of decimal digits may be part of a hexadecimal ID. Hashes and sizes have at most ten
	// digits.
	[/(?<![\da-f])[\da-f]{11,20}(?![\da-f])/g, 'ID'],
	[/127\.0\.0\.1:\d{4,5}/g, 'ADDRESS'],
	[/("?(?:raft_term|raftTerm|raftIndex|raftAppliedIndex|RaftTerm|RaftIndex|RaftAppliedIndex)"? ?: ?)\d+/g, '$1N'],
	[/("?(?:dbSize|dbSizeInUse|DBSize|DBSizeInUse)"? ?: ?)\d+/g, '$1N'],
	[/(ADDRESS, ID, [\d.]+, [\d.]+), [\d.]+ \w+, [\d.]+ \w+, \d+%, (.* (?:true|false), (?:true|false)), \d+, \d+, \d+/g, '$1, SIZES, $2, N'],
	[/(?:\d+(?:\.\d+)?(?:h|ms|m|µs|s))+(?="|$)/gm, 'TIME'],
	// The hash also depends on the lease IDs.
	[/("hash"|"Hash") ?: ?\d+|(ADDRESS), \d+, (\d+)$/gm, '$1$2 HASH $3'],
	[/remaining\(\d+s\)/g, 'remaining(TIME)'],
	[/("ttl":|"TTL" : )\d+/g, '$1N'],
	// The width of a table depends on its content.
	[/[─ ]{2,}/g, ' '],
];

export async function play(endpoint: string, program: Program, examples = EXAMPLES): Promise<Transcript> {
	const sections: Record<string, readonly ExampleResult[]> = {};
	for (const [name, section] of Object.entries(examples)) {
		const kept = new Map<string, string>();
		const results: ExampleResult[] = [];
		for (const example of section) {
			results.push(await playOne(endpoint, program, { example, kept }));
		}
		sections[name] = results;
	}
	return sections;
}

async function playOne(
	endpoint: string,
	program: Program,
	{ example, kept }: { example: Example; kept: Map<string, string> },
): Promise<ExampleResult> {
	const { line, input = '', keep } = example;
	const args = splitArgs(line.replace(/\$(\w+)/g, (_, name: string) => kept.get(name) ?? ''));
	const { code, stdout, stderr } = await program(['--endpoints', endpoint, ...LONG_TIMEOUTS, ...args], input);
	const found = keep === undefined ? null : keep.pattern.exec(stdout);
	if (keep !== undefined && found?.[1] !== undefined) {
		kept.set(keep.name, found[1]);
	}
	return { line, code, stdout: normalise(stdout), complains: withoutLogLines(stderr) !== '' };
}

export function normalise(text: string): string {
	return RULES.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), text);
}

/** Removes etcdctl's log lines about its connection. */
function withoutLogLines(stderr: string): string {
	return stderr.replace(/^\{"level".*\n/gm, '').trim();
}

function splitArgs(line: string): readonly string[] {
	return (line.match(/'[^']*'|\S+/g) ?? []).map((arg) => arg.replace(/^'(.*)'$/, '$1'));
}

/** Starts a new process for each example. */
export function programAt(path: string, before: readonly string[] = []): Program {
	return (args, input) => run(path, [...before, ...args], { input });
}

/** Runs `quorate ctl` in this process, because starting Node a hundred times would take longer than the commands themselves. */
export async function ctlInProcess(args: readonly string[], input: string): ReturnType<Program> {
	const { runCtl } = await import('../../../src/admin/ctl/main.ts');
	const [stdout, stderr] = [new OutputCollector(), new OutputCollector()];
	const code = await runCtl(args, { stdin: Readable.from([Buffer.from(input)]), stdout, stderr, env: {} });
	return { code, stdout: stdout.text, stderr: stderr.text };
}

class OutputCollector extends Writable {
	readonly #parts: Buffer[] = [];

	get text(): string {
		return Buffer.concat(this.#parts).toString('utf8');
	}

	override _write(part: Buffer, _encoding: BufferEncoding, done: () => void): void {
		this.#parts.push(part);
		done();
	}
}
