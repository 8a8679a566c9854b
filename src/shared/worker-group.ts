/**
 * What makes the API workers of a member look like one server, whichever of them accepts a connection: tables of limits in shared memory, and queries
 * that all of them answer. Only front ends use it; actors exchange messages.
 */
import { randomFillSync } from 'node:crypto';
import { BroadcastChannel } from 'node:worker_threads';
import { SharedTable, TABLE_BYTES } from './table.ts';

/** One for each purpose, so that no client can evict the entries of another purpose. Pages that are never used cost no memory. */
const TABLES = ['connections', 'nameFailures', 'networkFailures', 'passwords', 'tokens', 'tenantCounts', 'tenantRates', 'v2'] as const;
const SECRET_BYTES = 32;
const QUERY_MILLISECONDS = 1_000;

export interface WorkerGroupOptions {
	/** From groupMemory, the same for all workers. A group of one needs none. */
	readonly memory: SharedArrayBuffer | null;
	/** Unique in the process. */
	readonly name: string;
	readonly worker: number;
	readonly workers: number;
}

type Message =
	| { readonly kind: 'query'; readonly id: string; readonly name: string; readonly argument: unknown }
	/** No results from a worker that is still starting. */
	| { readonly kind: 'reply'; readonly id: string; readonly results: readonly unknown[] };

export function groupMemory(): SharedArrayBuffer {
	const memory = new SharedArrayBuffer(SECRET_BYTES + TABLES.length * TABLE_BYTES);
	randomFillSync(new Uint8Array(memory, 0, SECRET_BYTES));
	return memory;
}

export class WorkerGroup {
	readonly #options: WorkerGroupOptions;
	readonly #channel: BroadcastChannel | null;
	readonly #tables = new Map<string, SharedTable>();
	readonly #handlers = new Map<string, (argument: never) => unknown>();
	readonly #pending = new Map<string, (results: readonly unknown[]) => void>();
	#queries = 0;
	#isClosed = false;

	/** Default: a group of one. */
	constructor(options: WorkerGroupOptions = { memory: null, name: '', worker: 0, workers: 1 }) {
		this.#options = options;
		this.#channel = options.workers > 1 ? new BroadcastChannel(`quorate api workers ${options.name}`).unref() : null;
		if (this.#channel !== null) {
			this.#channel.onmessage = ({ data }) => void this.#receive(data as Message);
		}
	}

	/** Random, and the same for all workers. */
	copySecret(): Uint8Array {
		return new Uint8Array(this.#options.memory ?? groupMemory(), 0, SECRET_BYTES).slice();
	}

	table(name: (typeof TABLES)[number]): SharedTable {
		const { memory } = this.#options;
		const table =
			this.#tables.get(name) ?? (memory === null ? new SharedTable() : new SharedTable(memory, SECRET_BYTES + TABLES.indexOf(name) * TABLE_BYTES));
		this.#tables.set(name, table);
		return table;
	}

	/**
	 * Registers this worker's handler of a query. The returned function runs the query on all workers: this worker's result comes first, and a worker
	 * that does not reply in time is left out. Arguments and results are copied by structured clone.
	 */
	query<Result, Argument = void>(
		name: string,
		handler: (argument: Argument) => Result | Promise<Result>,
		milliseconds: number = QUERY_MILLISECONDS,
	): (argument: Argument) => Promise<readonly Result[]> {
		this.#handlers.set(name, handler);
		return async (argument) => {
			const [own, others] = await Promise.all([handler(argument), this.#queryOthers(name, argument, milliseconds)]);
			return [own, ...(others as Result[])];
		};
	}

	close(): void {
		this.#isClosed = true;
		this.#channel?.close();
	}

	#queryOthers(name: string, argument: unknown, milliseconds: number): Promise<readonly unknown[]> {
		if (this.#channel === null) {
			return Promise.resolve([]);
		}
		const id = `${this.#options.worker} ${this.#queries++}`;
		const replies: (readonly unknown[])[] = [];
		return new Promise((resolve) => {
			const finish = (): void => {
				clearTimeout(timer);
				this.#pending.delete(id);
				resolve(replies.flat());
			};
			const timer = setTimeout(finish, milliseconds);
			this.#pending.set(id, (results) => replies.push(results) === this.#options.workers - 1 && finish());
			this.#send({ kind: 'query', id, name, argument });
		});
	}

	async #receive(message: Message): Promise<void> {
		if (message.kind === 'reply') {
			this.#pending.get(message.id)?.(message.results);
			return;
		}
		const handler = this.#handlers.get(message.name);
		this.#send({ kind: 'reply', id: message.id, results: handler === undefined ? [] : [await handler(message.argument as never)] });
	}

	#send(message: Message): void {
		if (!this.#isClosed) {
			this.#channel?.postMessage(message);
		}
	}
}
