/** What `config check` and the startup log report about the threads, for machines of several sizes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkConfig } from '../../../src/cli/config-check.ts';
import { effectiveFields } from '../../../src/config/effective.ts';
import { type Configured, loadConfig } from '../../../src/config/load.ts';
import { planComments, planFields, planThreads, type ThreadPlan } from '../../../src/daemon/thread-plan.ts';
import { terminalLines } from '../../../src/runtime/logging/terminal-format.ts';

const LARGE = { cores: 16, memoryBytes: 2 * 2 ** 30 };

function configured(flags: readonly string[], text = ''): Configured {
	const loaded = loadConfig(flags, {}, () => ({ ok: true, text }));
	assert.ok(loaded.kind === 'serve', JSON.stringify(loaded));
	return loaded;
}

function planOf(...flags: readonly string[]): ThreadPlan {
	return planThreads(configured(flags).config, LARGE);
}

function checked(...flags: readonly string[]): string {
	const result = checkConfig(['check', ...flags], {}, () => ({ ok: false, problem: 'no file' }));
	assert.ok(result.kind === 'text');
	return result.text;
}

test('cli: thread plan: an automatic value comes with its reason, and with the resources that were counted', () => {
	const text = planComments(planOf('--cores=3'));
	assert.match(text, /Placement: +single \(automatic: own needs 4 cores and 1 GiB\)\n## +API workers: +1 \(automatic: api shares its thread\)/);
	assert.match(text, /this command's 3 cores \(--cores\) and 2 GiB of memory/);
});

test('cli: thread plan: a value that is set is not called automatic', () => {
	const plan = planOf('--placement=own', '--api-workers=2');
	assert.doesNotMatch(planComments(plan) + JSON.stringify(planFields(plan)), /automatic/i);
});

test('cli: thread plan: a terminal shows each thread with its actors', () => {
	const fields = planFields(planOf('--placement=raft+log+peer,store,watch+api', '--watch-workers=2', '--api-workers=2'));
	const lines = terminalLines(JSON.stringify({ level: 'info', ts: new Date(0), msg: 'starting', ...fields }));
	assert.equal(lines.at(-1)?.trim(), 'Threads:   raft+log+peer, store, watch+api (watch/0+watch/1+api/0+api/1)');
});

test('cli: thread plan: only watch workers beyond the number of API workers get a warning', () => {
	const warningsOf = (api: number): string => planOf('--placement=own', `--api-workers=${api}`, '--watch-workers=4').warnings.join();
	assert.match(warningsOf(2), /^--watch-workers=4 exceeds the number of API workers \(2\), so 2 watch workers get no work/);
	assert.equal(warningsOf(4), '');
});

test('cli: config check: the output loads as a file, and leaves automatic values automatic', () => {
	const { config, warnings } = configured(['--config-file=f'], checked());
	assert.deepEqual([config.placement, config.apiWorkers, warnings], ['auto', 0, []]);
});

test('cli: config check: an edit of api-workers in the output takes effect, and so does an appended api-lanes', () => {
	const files = [checked().replace('api-workers: 0', 'api-workers: 4'), `${checked()}api-lanes: 4\n`];
	assert.deepEqual(
		files.map((text) => configured(['--config-file=f'], text).config.apiWorkers),
		[4, 4],
	);
});

test('cli: config check and the startup log print only the current names of the worker options', () => {
	const flags = ['--api-lanes=3', '--watch-workers=2'];
	const fields = effectiveFields(configured(flags));
	assert.deepEqual([fields['api-lanes'], fields['api-workers'], fields['watch-lanes'], fields['watch-workers']], [undefined, 3, undefined, 2]);
	assert.deepEqual(checked(...flags).match(/^\w+-(lanes|workers): \d+/gm), ['api-workers: 3', 'watch-workers: 2']);
});
