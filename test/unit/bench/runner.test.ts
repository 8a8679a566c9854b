/** How the runner selects cases, names systems and prints a step. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseOptions } from '../../../bench/harness/options.ts';
import { RUN_OPTIONS, selectCases } from '../../../bench/runner/case.ts';
import { serversOf } from '../../../bench/runner/systems.ts';
import { describeStep } from '../../../bench/runner/table.ts';
import { runsOf } from './results-fixture.ts';

const SET = { a: { systems: ['own'], runs: 5, steps: { put: null, get: null } }, b: { systems: ['etcd'], steps: { mix: null } } };
const select = (...args: string[]) => selectCases(SET, ['a', 'b'], parseOptions('', RUN_OPTIONS, args));

test('bench: runner: the options replace the systems of a case, and omit a case without a selected step', () => {
	assert.deepEqual(select('--steps=get', '--systems=old-own'), [{ name: 'a', systems: ['old-own'], runs: 5, steps: { get: null } }]);
});

test('bench: runner: an unknown step or system is refused with its value and the rule', () => {
	assert.throws(() => select('--steps=put,gte'), /--steps must be one of put, get, mix, got gte/);
	assert.throws(() => select('--systems=etcd,onw'), /--systems must list .* got onw/);
});

test('bench: runner: the name of a system selects the build and the flags of each member', async () => {
	const membersOf = async (name: string): Promise<string> => {
		const { member } = await serversOf(name, { flags: ['--x'], baseline: 'old' });
		return [0, 1].map((index) => [member(index).system, ...member(index).flags].join(' ')).join(', ');
	};
	assert.deepEqual(await Promise.all(['etcd', 'own/4', 'old-single', 'mixed-own', 'own@../a-b/2'].map(membersOf)), [
		'etcd, etcd',
		'own --x --api-workers=4, own --x --api-workers=4',
		'single@old --x, single@old --x',
		'own --x, own@old --x',
		'own@../a-b/2 --x, own@../a-b/2 --x',
	]);
});

test('bench: runner: a row has the median, the ratios to etcd and to the same placement of the last release, and each run', () => {
	const values = { etcd: [100, 300, 200], 'old-single': [1, 1, 1], 'old-own': [20, 60, 10], 'mixed-own': [10, 30, 20] };
	const samples = Object.entries(values).flatMap(([system, runs]) => runsOf('loss/5%', system, 'writeP99', runs));
	const row = describeStep({ samples }, 'loss/5%', Object.keys(values)).split('\n').at(-1);
	assert.deepEqual(row.trim().split(/ {2,}/), ['mixed-own', '20.0', '0.10', '0.50', '10.0 30.0 20.0']);
});
