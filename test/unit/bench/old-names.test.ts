/** The command lines of release 0.8.0, with every flag of the commands that are now part of `latency` and `load`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCases } from '../../../bench/cases/case-sets.ts';
import { parseOverviewOptions, parseRateOptions, selectsRates } from '../../../bench/latency/options.ts';
import { withCurrentName } from '../../../bench/old-names.ts';

const SET_UP = '--data-root /data --no-build';
const OVERVIEW = `--overview --systems own,single@old --members 5 --rtts 0 --requests put,mix --runs 2 --seconds 2 --warmup 1 --mix-rate 10 --kills 0 --slow-disk 0 --loss 1 --jitter 1 --megabits 10 --disk-latency 2 ${SET_UP}`;
const RATES = `--against etcd,etcd-3.4 --members 1,5 --scenarios 3-slow --modes get --rates 10-20 --runs 1 --seconds 1 --warmup 0 --drain 1 --knees none --fail-over 3 --kills 1 --connections 2 --outstanding 8 --keys 10 --value-bytes 8 --seed 1 --flags=--tuning=auto --out name --quick ${SET_UP}`;

/** Returns the measurement that a command line selects, and its options. */
function parse(commandLine: string) {
	const [name, ...args] = withCurrentName(commandLine.split(' '));
	if (name === 'latency') {
		return selectsRates(args) ? { selected: 'rates', ...parseRateOptions(args) } : { selected: 'overview', ...parseOverviewOptions(args) };
	}
	const { set, options } = (name === 'load' && parseCases(args)) || {};
	return { selected: set?.name ?? name, path: set?.path, ...options };
}

const EXPECTED = {
	'leader-latency': { selected: 'overview', runs: 1, kills: 2, members: 3 },
	[`latency ${OVERVIEW}`]: { selected: 'overview', members: 5, diskLatency: 2 },
	[`leader-latency ${OVERVIEW}`]: { selected: 'overview', members: 5, diskLatency: 2 },
	'leader-latency --cases=kill': { selected: 'leadership' },
	rates: { selected: 'rates', rates: { first: 250, most: 64_000 }, members: [1, 3], runs: 5, seconds: 2, kills: 50 },
	'rates --quick': { selected: 'rates', rates: { first: 500, most: 4_000 }, kills: 2 },
	'leader-latency --runs 1': { selected: 'rates', rates: { first: 250, most: 64_000 }, runs: 1 },
	[`rates ${RATES}`]: { selected: 'rates', rates: { first: 10, most: 20 }, kills: 1, out: 'name' },
	[`leader-latency ${RATES}`]: { selected: 'rates', rates: { first: 10, most: 20 }, kills: 1, out: 'name' },
	jobs: { selected: 'jobs', path: 'bench/results/jobs.json', keys: 100_000, runs: 9 },
	[`jobs --jobs list,count --keys 100 --runs 1 --placement own ${SET_UP}`]: { selected: 'jobs', jobs: ['count', 'list'], placement: 'own' },
	targets: { selected: 'targets', path: 'bench/results/targets.json', keys: 1_000_000, runs: 5, seconds: 3 },
	[`targets --cases starts --runs 1 --seconds 1 --keys 100 ${SET_UP}`]: { selected: 'targets', cases: ['starts'] },
	'million-keys': { selected: 'million-keys', path: null, keys: 1_000_000, runs: 5, seconds: 5 },
	[`million-keys --keys 100 --value-bytes 8 --versions 2 --runs 1 --seconds 1 --rate 9 ${SET_UP}`]: { selected: 'million-keys', rate: 9 },
};

test('bench: old names: each command line selects the same measurement, with the same flags and defaults', () => {
	for (const [commandLine, expected] of Object.entries(EXPECTED)) {
		const parsed = parse(commandLine);
		assert.deepEqual(Object.fromEntries(Object.keys(expected).map((key) => [key, parsed[key]])), expected, commandLine);
	}
});

test('bench: load: cases are selected by their names, within one set', () => {
	assert.deepEqual(parse('load snapshot count --runs 1'), parse('jobs --jobs count,snapshot --runs 1'));
	assert.throws(() => parse('load count starts'), /starts is not one of the cases of jobs/);
});

test('bench: a benchmark that cannot measure a running cluster points to quorate bench', () => {
	for (const name of ['latency', 'rates', 'jobs']) {
		assert.throws(() => parse(`${name} --target https://127.0.0.1:2379`), /has no --target.*quorate bench/);
	}
});
