/** Checks that no reservation outlives the request that made it. */
import assert from 'node:assert/strict';
import { fetchMetrics, figure } from '../support/clients/metrics-text.ts';
import { eventually } from '../support/eventually.ts';
import type { Server, Servers } from './servers.ts';

const POOLS = ['input', 'output'];

/** Returns a note for each member, with its evictions since it started. */
export function awaitEmptyPools(servers: Servers): Promise<readonly string[]> {
	return Promise.all(
		servers.all.map((server) => {
			const check = (): Promise<string> => checkEmptyPools(server);
			// After the timeout, one more check reports the metric that is not zero.
			return eventually(check, { what: 'empty pools', withinMs: 10_000, everyMs: 100 }).catch(check);
		}),
	);
}

async function checkEmptyPools({ member, metricsUrl }: Server): Promise<string> {
	const metrics = await fetchMetrics(metricsUrl);
	for (const pool of POOLS) {
		assert.ok(figure(metrics, 'quorate_memory_pool_limit_bytes', { pool }) > 0, `the ${pool} pool has no limit`);
		for (const name of ['quorate_memory_pool_used_bytes', 'quorate_memory_pool_waiters']) {
			const value = figure(metrics, name, { pool });
			assert.ok(value === 0, `${name} of the ${pool} pool of ${member.name} stays at ${value}`);
		}
	}
	const evictions = POOLS.map((pool) => `${figure(metrics, 'quorate_memory_pool_evictions_total', { pool })} ${pool}`);
	return `pools empty, ${evictions.join(' and ')} evictions`;
}
