/** The jobs of the JSON gateway, with Go's HTTP client. */
import { type Jobs, stock } from './job.ts';

export const GATEWAY_JOBS: Jobs = {
	'gateway-put': stock('gateway-put', { count: 200 }),
	'gateway-put-50': stock('gateway-put', { count: 800, clients: 50 }),
	'gateway-put-128k': stock('gateway-put', { count: 30, valueBytes: 128_000 }),
	'gateway-get': stock('gateway-get', { count: 400 }),
	'gateway-list': stock('gateway-list', { count: 10, items: 2_000 }),
	'gateway-txn': stock('gateway-txn', { count: 200 }),
	'gateway-watch': stock('gateway-watch', { count: 200 }),
	'gateway-lock': stock('gateway-lock', { count: 100 }),
};
