/** The jobs of `quorate ctl` at quorate, and of etcdctl at etcd. Each step starts a process. */
import assert from 'node:assert/strict';
import { manyKey } from '../../test/support/loads/many-keys.ts';
import { onFilled } from './bulk.ts';
import { type Job, type Jobs, repeat, scaled } from './job.ts';

export const CTL_JOBS: Jobs = {
	'ctl-put': ctl(4, ['put', 'ctl', 'value'], /^OK$/m),
	'ctl-get': ctl(4, ['get', manyKey(1)], /\.{50}/),
	'ctl-list': ctl(1, ['get', '--prefix', 'many/'], new RegExp(`^${manyKey(99)}$`, 'm')),
	'ctl-status': ctl(4, ['endpoint', 'status'], /, true, false, /),
};

function ctl(count: number, args: readonly string[], output: RegExp): Job {
	return onFilled({
		setup: 'bulk',
		prepare: async (target, { size }) => ({
			work: () => repeat(scaled({ count }, size), async () => assert.match(await target.ctl(args), output)),
		}),
	});
}
