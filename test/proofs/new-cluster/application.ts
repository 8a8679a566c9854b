/** A program that keeps writing and watching keys as the user `app`, with the certificate that the page issues. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../../src/clients/library/node.ts';
import { delay, eventually } from '../../support/eventually.ts';

const PREFIX = '/app/written/';
const PAUSE_MS = 50;
const WITHIN_MS = 120_000;

export class Application {
	readonly client: Client;
	/** The errors of the writes that were not acknowledged. */
	readonly failures: string[] = [];
	readonly #acknowledged: string[] = [];
	readonly #loops: Promise<unknown>;
	#followed: ReadonlyMap<string, unknown> = new Map();
	#isStopped = false;

	constructor(pki: string, endpoints: readonly string[]) {
		const read = (file: string): Buffer => readFileSync(join(pki, file));
		this.client = new Client({ endpoints, tls: { ca: read('ca.crt'), cert: read('app.crt'), key: read('app.key') }, timeoutMs: 30_000 });
		this.#loops = Promise.allSettled([this.#write(), this.#follow()]);
	}

	/** Waits for further writes, and returns the keys of all that were acknowledged so far. */
	async progress(): Promise<readonly string[]> {
		const count = this.#acknowledged.length;
		await eventually(() => this.#acknowledged.length > count + 3, { what: 'further writes', withinMs: WITHIN_MS });
		return [...this.#acknowledged];
	}

	/** Checks that the cluster has these keys, and that the watch has delivered them. */
	async expect(keys: readonly string[]): Promise<void> {
		const stored = new Set((await this.client.list({ prefix: PREFIX })).entries.map(({ key }) => key));
		assert.deepEqual(new Set(keys).difference(stored), new Set());
		await eventually(() => keys.every((key) => this.#followed.has(key)), { what: 'the watch to deliver every write', withinMs: WITHIN_MS });
	}

	async stop(): Promise<void> {
		this.#isStopped = true;
		this.client.close();
		await this.#loops;
	}

	async #write(): Promise<void> {
		for (let count = 0; !this.#isStopped; count++) {
			await this.client.put(`${PREFIX}${count}`, 'value').then(
				() => this.#acknowledged.push(`${PREFIX}${count}`),
				(error: unknown) => this.failures.push(String(error)),
			);
			await delay(PAUSE_MS);
		}
	}

	async #follow(): Promise<void> {
		for await (const { entries } of this.client.follow({ prefix: PREFIX })) {
			this.#followed = entries;
		}
	}
}
