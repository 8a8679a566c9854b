/** The common jobs again, on three members, on a member with an optional feature, and through the gRPC proxy. */
import { type Jobs, stock } from './job.ts';
import { USER } from './setups.ts';

export const FEATURE_JOBS: Jobs = {
	'leader-put': stock('put', { count: 150 }, 'three'),
	'leader-put-50': stock('put', { count: 1_200, clients: 50 }, 'three'),
	'leader-put-128k': stock('put', { count: 30, valueBytes: 128_000 }, 'three'),
	'leader-get': stock('get', { count: 400 }, 'three'),
	'follower-put': stock('put', { count: 150, at: 'follower' }, 'three'),
	'follower-get': stock('get', { count: 300, at: 'follower' }, 'three'),
	'follower-get-50': stock('get', { count: 2_000, clients: 50, at: 'follower' }, 'three'),
	'follower-watch-event': stock('watch-events', { count: 120, at: 'follower' }, 'three'),
	'follower-lease-renew': stock('lease-renew', { count: 300, at: 'follower' }, 'three'),
	'follower-lock': stock('lock', { count: 60, at: 'follower' }, 'three'),
	'auth-login': stock('login', { count: 2, user: USER }, 'auth'),
	'auth-put-50': stock('put', { count: 2_000, clients: 50, user: USER }, 'auth'),
	'auth-get': stock('get', { count: 700, user: USER }, 'auth'),
	// The client logs in again for each new stream.
	'auth-watch-open': stock('watch-open-shared', { count: 500, user: USER }, 'auth'),
	'auth-roles': stock('roles', { count: 80, user: 'root' }, 'auth'),
	'tenants-put': stock('put', { count: 300 }, 'tenants'),
	'tenants-put-50': stock('put', { count: 2_000, clients: 50 }, 'tenants'),
	'tenants-get-50': stock('get', { count: 2_500, clients: 50 }, 'tenants'),
	'audit-put-50': stock('put', { count: 2_000, clients: 50 }, 'audit'),
	'audit-get': stock('get', { count: 700 }, 'audit'),
	'archive-put-50': stock('put', { count: 2_000, clients: 50 }, 'archive'),
	'archive-put-128k': stock('put', { count: 60, valueBytes: 128_000 }, 'archive'),
	'proxy-put-50': stock('put', { count: 1_200, clients: 50 }, 'proxy'),
	'proxy-get': stock('get', { count: 400 }, 'proxy'),
	'proxy-get-serializable': stock('get-serializable', { count: 500 }, 'proxy'),
	'proxy-list': stock('list', { count: 15, items: 2_000 }, 'proxy'),
	'proxy-watch-fan-out': stock('watch-events', { count: 20, items: 500 }, 'proxy'),
};
