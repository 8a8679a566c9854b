import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cpuTimesOf } from '../../../src/runtime/cpu-supply.ts';

const stat = ['cpu  9 9 9 9999 9 0', ...[100, 200, 400, 800].map((idle, cpu) => `cpu${cpu} 5 0 5 ${idle} 10 0 0`)].join('\n');
const idleSecondsOf = (files: Parameters<typeof cpuTimesOf>[0]) => cpuTimesOf(files).idleSeconds;

test('runtime: CPU supply: only the CPUs on which the process may run count as idle', () => {
	assert.equal(idleSecondsOf({ stat, status: 'Name:\tnode\nCpus_allowed_list:\t0,2-3\n' }), 13.3);
});

test('runtime: CPU supply: all CPUs count if LXC has renumbered them', () => {
	assert.equal(idleSecondsOf({ stat, status: 'Cpus_allowed_list:\t3,6,9,12\n' }), 15.4);
});

test('runtime: CPU supply: steal time is neither idle nor running time', () => {
	const times = cpuTimesOf({ stat: 'cpu0 100 10 50 700 100 20 20 300 90 0', status: 'Cpus_allowed_list:\t0\n' });
	assert.deepEqual(times, { idleSeconds: 8, runningSeconds: 2, stolenSeconds: 3 });
});

test('runtime: CPU supply: the idle time is unknown without /proc, and on a kernel that reports zeros', () => {
	const status = 'Cpus_allowed_list:\t0\n';
	assert.deepEqual([idleSecondsOf({ stat: '', status: '' }), idleSecondsOf({ stat: 'cpu0 0 0 0 0 0 0', status })], [null, null]);
});
