import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { warmFlags } from '../../../src/runtime/warm-code.ts';

/** In a process of its own, since flags and priorities are the whole process's. */
function printed(file: string, program: string): string {
	const url = new URL(`../../../src/runtime/${file}.ts`, import.meta.url);
	const { stdout, stderr } = spawnSync(process.execPath, ['--eval', `import('${url}').then((subject) => { ${program} })`], { encoding: 'utf8' });
	return (stdout + stderr).trim();
}

test('runtime: warm code: heaps are not forbidden to shrink once one may have begun to', () => {
	assert.deepEqual(
		[4, 7.9, 60].map((seconds) => warmFlags(seconds).includes('memory-reducer')),
		[true, false, false],
	);
});

test('runtime: warm code: this V8 takes the flags, and has those of a start again in the end', () => {
	const program = `
		const start = v8.cachedDataVersionTag();
		subject.keepCodeWarm();
		const warm = v8.cachedDataVersionTag();
		subject.watchHeap()();
		process.stdout.write([warm !== start, v8.cachedDataVersionTag() === start].join());`;
	assert.equal(printed('warm-code', program), 'true,true');
});

test("runtime: compiler priority: V8's threads alone get a lower one", () => {
	const program = `
		subject.lowerCompilerPriority();
		const lowered = fs.readdirSync('/proc/self/task').filter((id) => os.getPriority(Number(id)) > os.getPriority());
		console.log(...new Set(lowered.map((id) => fs.readFileSync('/proc/self/task/' + id + '/comm', 'utf8'))));`;
	assert.equal(printed('compiler-priority', program), 'V8Worker');
});
