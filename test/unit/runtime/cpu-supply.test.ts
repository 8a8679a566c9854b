import assert from 'node:assert/strict';
import { test } from 'node:test';
import { idleSecondsOf } from '../../../src/runtime/cpu-supply.ts';

const stat = ['cpu  9 9 9 9999 9 0', ...[100, 200, 400, 800].map((idle, cpu) => `cpu${cpu} 5 0 5 ${idle} 10 0 0`)].join('\n');

test('runtime: CPU supply: only the CPUs on which the process may run count as idle', () => {
	assert.equal(idleSecondsOf({ stat, status: 'Name:\tnode\nCpus_allowed_list:\t0,2-3\n' }), 13.3);
});

test('runtime: CPU supply: the idle time is unknown without /proc, and on a kernel that reports zeros', () => {
	const status = 'Cpus_allowed_list:\t0\n';
	assert.deepEqual([idleSecondsOf({ stat: '', status: '' }), idleSecondsOf({ stat: 'cpu0 0 0 0 0 0 0', status })], [null, null]);
});
