/** The jobs of operators and of their monitoring. */
import { onFilled } from './bulk.ts';
import { type Jobs, stock } from './job.ts';

export const OPERATIONS_JOBS: Jobs = {
	metrics: stock('metrics', { count: 25 }),
	health: stock('health', { count: 700 }),
	readyz: stock('readyz', { count: 700 }),
	version: stock('version', { count: 1_500 }),
	status: stock('status', { count: 700 }),
	'member-list': stock('member-list', { count: 700 }),
	'alarm-list': stock('alarm-list', { count: 300 }),
	'hash-kv': onFilled(stock('hash', { count: 5 })),
	compact: stock('compact', { count: 1, items: 10_000 }, 'maintenance'),
	defragment: stock('defragment', { count: 1, items: 10_000 }, 'maintenance'),
};
