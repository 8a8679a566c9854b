/** The jobs of the v2 API, with etcd's stock v2 client. */
import { type Job, type Jobs, stock } from './job.ts';

const one = (work: string, shape: Parameters<typeof stock>[1]): Job => stock(work, shape, 'v2');

export const V2_JOBS: Jobs = {
	'v2-set': one('v2-set', { count: 300 }),
	'v2-set-50': one('v2-set', { count: 1_500, clients: 50 }),
	'v2-set-ttl-50': one('v2-set-ttl', { count: 1_500, clients: 50 }),
	'v2-set-64k': one('v2-set', { count: 50, valueBytes: 64_000 }),
	'v2-in-order': one('v2-in-order', { count: 300 }),
	'v2-swap': one('v2-swap', { count: 300 }),
	'v2-delete': one('v2-delete', { count: 300 }),
	'v2-get': one('v2-get', { count: 1_000 }),
	'v2-get-50': one('v2-get', { count: 2_000, clients: 50 }),
	'v2-get-quorum': one('v2-get-quorum', { count: 300 }),
	'v2-list-200': one('v2-list', { count: 150, items: 200 }),
	'v2-list-20000': one('v2-list', { count: 2, items: 20_000 }),
	'v2-list-tree': one('v2-list-tree', { count: 15, items: 2_000 }),
	'v2-long-polls': one('v2-long-polls', { count: 8, items: 200 }),
	'v2-leader-set-50': stock('v2-set', { count: 1_000, clients: 50 }, 'v2-three'),
	'v2-follower-set': stock('v2-set', { count: 150, at: 'follower' }, 'v2-three'),
};
