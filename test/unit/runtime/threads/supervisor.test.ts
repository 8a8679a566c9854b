/** Tests how a member exits when one of its threads ends. Each case runs in its own process, with fixtures/failing.worker.ts as entry point. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { EXIT_CODES, type FatalReason } from '../../../../src/base/exit-codes.ts';
import { type Ended, startScript } from '../../../support/processes/child-process.ts';

const MEMBER = fileURLToPath(new URL('./fixtures/failing-member.ts', import.meta.url));

interface FatalLine {
	readonly level: string;
	readonly caller: string;
	readonly reason: string;
	readonly exitCode: number;
	readonly stack?: string;
	readonly msg: string;
}

/** Returns the exit code, and the single line that the process must log. */
async function endOf(how: string): Promise<{ readonly code: number | null; readonly line: FatalLine }> {
	const { code, output } = await startScript(MEMBER, [how]).ended;
	const lines = output.trimEnd().split('\n');
	assert.equal(lines.length, 1, output);
	return { code, line: JSON.parse(lines[0] ?? '') };
}

const CASES: readonly (readonly [string, string, FatalReason, string, RegExp])[] = [
	['a fault of the machine', 'fatal', 'disk_full', 'log/0', /^no room in the teapot$/],
	['a fault on the main thread that is followed by another', 'followed', 'disk_full', 'log/0', /^no room in the teapot$/],
	['an assertion', 'assertion', 'assertion', 'log/0', /^missing: a teapot$/],
	['an uncaught exception', 'throw', 'unhandled', 'log/0', /^RangeError: tea is out$/],
	['an unhandled rejection', 'reject', 'unhandled', 'log/0', /^RangeError: tea is out$/],
	['a thread that exits', 'exit', 'actor_died', 'main', /\(log\/0\)$/],
	['a task that returns', 'return', 'actor_died', 'main', /exited unexpectedly \(log\/0\)$/],
];

const fatalLines = new Map<string, FatalLine>();

for (const [what, how, reason, caller, msg] of CASES) {
	test(`supervisor: failure: ${what} ends the process with its documented code and one line`, async () => {
		const { code, line } = await endOf(how);
		assert.deepEqual([code, line.level, line.caller, line.reason, line.exitCode], [EXIT_CODES[reason], 'fatal', caller, reason, EXIT_CODES[reason]]);
		assert.match(line.msg, msg);
		fatalLines.set(how, line);
	});
}

test('supervisor: failure: a bug is logged with its stack trace, and a fault of the machine without', () => {
	assert.match(fatalLines.get('assertion')?.stack ?? '', /failing\.worker\.ts/);
	assert.deepEqual([fatalLines.has('fatal'), fatalLines.get('fatal')?.stack], [true, undefined]);
});

test('supervisor: stop: a requested stop is not a failure', async () => {
	const { code, output } = await startScript(MEMBER, ['stop']).ended;
	assert.deepEqual([code, output], [0, '']);
});

test('supervisor: stop: a slow disk delays it, but does not make it fail', async () => {
	const { code, output } = await startScript(MEMBER, ['slow-stop']).ended;
	assert.deepEqual([code, output], [0, '']);
});

test('supervisor: end now: a repeated signal exits with its code, and logs nothing', async () => {
	const { code, output } = await startScript(MEMBER, ['now']).ended;
	assert.deepEqual([code, output], [130, '']);
});

/** A "stuck" member blocks on a pipe that has no writer. */
const STUCK = [
	['failure', 'stuck', /"reason":"actor_died","exitCode":20,.*\(log\/0\)/],
	['end now', 'stuck-now', /^$/],
] as const;
for (const [subject, how, expected] of STUCK) {
	test(`supervisor: ${subject}: a thread that hangs in the kernel does not keep the process alive`, { timeout: 60_000 }, async (t) => {
		const { signal, output } = await endOfStuck(t, how);
		assert.equal(signal, 'SIGKILL');
		assert.match(output, expected);
	});
}

test('supervisor: end now: if exit also ends threads, the exit code survives a thread that hangs in the kernel', { timeout: 60_000 }, async (t) => {
	const { code, signal, output } = await endOfStuck(t, 'stuck-replaced');
	assert.deepEqual({ code, signal, output }, { code: 130, signal: null, output: '' });
});

function endOfStuck(t: TestContext, how: string): Promise<Ended> {
	const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-stuck-'));
	execFileSync('mkfifo', [path.join(directory, 'pipe')]);
	const child = startScript(MEMBER, [how, directory]);
	t.after(() => {
		child.process.kill('SIGKILL');
		fs.rmSync(directory, { recursive: true });
	});
	return child.ended;
}
