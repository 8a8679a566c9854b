/** Clients that write, read and renew a lease without a break, and record how long their requests take. */
import assert from 'node:assert/strict';
import type { EtcdCaller } from '../../support/clients/etcd-caller.ts';
import { delay, eventually } from '../../support/eventually.ts';

const LEASE_SECONDS = 10;
const PAUSE_MILLISECONDS = 50;

export class Clients {
	/** Failed requests, stale reads, and leases that ended although they were renewed. */
	readonly errors: string[] = [];
	readonly #tasks: Promise<void>[];
	readonly #rounds: number[];
	#slowest = 0;
	#isStopping = false;

	constructor(name: string, callers: readonly EtcdCaller[]) {
		this.#rounds = callers.map(() => 0);
		this.#tasks = callers.map((caller, i) =>
			this.#run(caller, `/clients/${name}/${i}`, i).catch((error) => {
				this.errors.push(`client ${i} of ${name}: ${error.message}`);
				this.#rounds[i] = Number.POSITIVE_INFINITY;
			}),
		);
	}

	/** Returns the duration of the slowest request since the last call, including the requests in flight, in milliseconds. */
	async takePause(): Promise<number> {
		const before = [...this.#rounds];
		await eventually(() => this.#rounds.every((count, i) => count >= before[i] + 2), { what: 'two more rounds of each client' });
		const slowest = this.#slowest;
		this.#slowest = 0;
		return Math.round(slowest);
	}

	async stop(): Promise<void> {
		this.#isStopping = true;
		await Promise.all(this.#tasks);
	}

	async #run(caller: EtcdCaller, key: string, index: number): Promise<void> {
		const { ID } = await caller.call('Lease/LeaseGrant', { TTL: LEASE_SECONDS });
		await Promise.all([this.#write(caller, key, index, ID), this.#renew(caller, ID)]);
		await caller.call('Lease/LeaseRevoke', { ID });
	}

	/** As in etcd's Go client, renewals do not wait for other requests. */
	async #renew(caller: EtcdCaller, ID: string): Promise<void> {
		while (!this.#isStopping) {
			assert.equal((await this.#timed(caller.call('Lease/LeaseKeepAlive', { ID }))).TTL, String(LEASE_SECONDS));
			await delay(5 * PAUSE_MILLISECONDS);
		}
	}

	async #write(caller: EtcdCaller, key: string, index: number, ID: string): Promise<void> {
		while (!this.#isStopping) {
			const value = String(this.#rounds[index]);
			await this.#timed(caller.put(key, value, ID));
			assert.equal((await this.#timed(caller.get(key)))?.value, value);
			this.#rounds[index] += 1;
			await delay(PAUSE_MILLISECONDS);
		}
	}

	async #timed(request: Promise<unknown>) {
		const began = performance.now();
		try {
			return await request;
		} finally {
			this.#slowest = Math.max(this.#slowest, performance.now() - began);
		}
	}
}
