/** The jobs of quorate's client library. It runs in this process, and is the same for all systems. */
import assert from 'node:assert/strict';
import { Client } from '../../src/clients/library/node.ts';
import { type Job, type Jobs, repeat, type Shape, scaled } from './job.ts';
import { JOBS_PREFIX } from './setups.ts';

/** The keys `key(0)` to `key(items - 1)` exist before the steps. */
interface Context {
	readonly client: Client;
	readonly prefix: string;
	readonly items: number;
	readonly value: string;
	key(i: number): string;
}
type Step = (i: number) => Promise<unknown>;

const FILL_CLIENTS = 50;

export const LIBRARY_JOBS: Jobs = {
	'library-put-50': library({ count: 1_000, clients: 50 }, async ({ client, key, value }) => async (i) => {
		assert.ok((await client.put(key(i), value)).revision > 0);
	}),
	'library-get': library({ count: 400 }, async ({ client, key, value }) => async () => {
		assert.equal((await client.get(key(0)))?.text, value);
	}),
	'library-list': library({ count: 30, items: 1_000 }, async ({ client, prefix, items }) => async () => {
		assert.equal((await client.list({ prefix })).entries.length, items);
	}),
	'library-watch-event': library({ count: 200 }, async ({ client, key }) => {
		const changes = (await client.watch(key(0)))[Symbol.asyncIterator]();
		return async (i) => {
			await client.put(key(0), String(i));
			assert.equal((await changes.next()).value?.key, key(0));
		};
	}),
	'library-lock': library({ count: 60 }, async ({ client, prefix }) => async () => {
		await (await client.lock(`${prefix}lock`)).release();
	}),
};

function library(unscaled: Shape, prepareStep: (context: Context) => Promise<Step>): Job {
	const prepare: Job['prepare'] = async (target, { name, size }) => {
		const shape = scaled(unscaled, size);
		const client = new Client({ endpoints: [await target.endpoint()] });
		const prefix = `${JOBS_PREFIX}${name}/`;
		const context = { client, prefix, items: shape.items, value: 'v'.repeat(shape.valueBytes), key: (i: number) => `${prefix}${i}` };
		await repeat({ count: shape.items, clients: FILL_CLIENTS }, (i) => client.put(context.key(i), context.value));
		const step = await prepareStep(context);
		return { work: () => repeat(shape, step).finally(() => client.close()) };
	};
	return { setup: 'one', prepare };
}
