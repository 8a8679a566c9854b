/**
 * Makes the API workers of a member behave as one server, regardless of which worker accepts a connection. The group provides replicated maps for
 * member-wide limits, and scatter-gather queries across all workers. Maps and queries share one broadcast channel.
 */
import type { Broadcasts, SharedCounts, SharedTimes, WorkerQueries, WorkerQuery } from '../../protocol/routes.ts';
import { Broadcast } from '../threads/broadcast.ts';
import { Counts, Times } from './replicas.ts';

const QUERY_MILLISECONDS = 1_000;

export interface WorkerGroupOptions {
	/** The group's name, which must be unique in the process. */
	readonly name: string;
	readonly worker: number;
	readonly workers: number;
}

type Args<Name extends WorkerQuery> = Parameters<WorkerQueries[Name]>;
type Result<Name extends WorkerQuery = WorkerQuery> = ReturnType<WorkerQueries[Name]>;

export class WorkerGroup {
	readonly #options: WorkerGroupOptions;
	readonly #channel: Broadcast<'api_workers'> | null;
	readonly #counts = new Map<SharedCounts, Counts>();
	readonly #times = new Map<SharedTimes, Times>();
	readonly #handlers = new Map<WorkerQuery, (args: Args<WorkerQuery>) => Result | Promise<Result>>();
	readonly #pending = new Map<string, (results: readonly Result[]) => void>();
	/** The maps poll the channel before each read, because the event loop may deliver a request before a change that arrived earlier. */
	readonly #drain = (): void => this.#channel?.drain();
	#queries = 0;

	/** Defaults to a group of one. */
	constructor(options: WorkerGroupOptions = { name: '', worker: 0, workers: 1 }) {
		this.#options = options;
		this.#channel = options.workers > 1 ? new Broadcast('api_workers', (message) => this.#receive(message), options.name) : null;
	}

	/** True on exactly one worker of the member. */
	get isFirst(): boolean {
		return this.#options.worker === 0;
	}

	/** Creates a replicated map of counts. Must be called once per name on each worker. Changes broadcast before the call are lost. */
	counts(name: SharedCounts): Counts {
		const counts = new Counts(this.#options.worker, {
			send: (change) => this.#channel?.post({ kind: 'counted', name, change }),
			receive: this.#drain,
		});
		this.#counts.set(name, counts);
		return counts;
	}

	/** Creates a replicated map of timestamps. Must be called once per name on each worker. */
	times(name: SharedTimes, keysMax: number): Times {
		const times = new Times(keysMax, { send: (change) => this.#channel?.post({ kind: 'advanced', name, change }), receive: this.#drain });
		this.#times.set(name, times);
		return times;
	}

	/**
	 * Registers this worker's handler for a query. The returned function runs the query on all workers. This worker's result comes first, and workers
	 * that do not reply in time are omitted. Arguments and results are copied by structured clone.
	 */
	query<Name extends WorkerQuery>(
		name: Name,
		handler: (...args: Args<Name>) => Result<Name> | Promise<Result<Name>>,
		milliseconds: number = QUERY_MILLISECONDS,
	): (...args: Args<Name>) => Promise<readonly Result<Name>[]> {
		this.#handlers.set(name, (args) => handler(...(args as Args<Name>)));
		return async (...args) => {
			const [own, others] = await Promise.all([handler(...args), this.#queryOthers(name, args, milliseconds)]);
			return [own, ...(others as Result<Name>[])];
		};
	}

	close(): void {
		this.#handlers.clear();
		this.#channel?.close();
	}

	#queryOthers(name: WorkerQuery, args: Args<WorkerQuery>, milliseconds: number): Promise<readonly Result[]> {
		if (this.#channel === null) {
			return Promise.resolve([]);
		}
		const id = `${this.#options.worker} ${this.#queries++}`;
		const replies: (readonly Result[])[] = [];
		return new Promise((resolve) => {
			const finish = (): void => {
				clearTimeout(timer);
				this.#pending.delete(id);
				resolve(replies.flat());
			};
			const timer = setTimeout(finish, milliseconds);
			this.#pending.set(id, (results) => {
				replies.push(results);
				if (replies.length === this.#options.workers - 1) {
					finish();
				}
			});
			this.#channel?.post({ kind: 'query', id, name, args });
		});
	}

	#receive(message: Broadcasts['api_workers']): void {
		if (message.kind === 'counted') {
			this.#counts.get(message.name)?.apply(message.change);
		} else if (message.kind === 'advanced') {
			this.#times.get(message.name)?.apply(message.change);
		} else if (message.kind === 'reply') {
			this.#pending.get(message.id)?.(message.results);
		} else {
			// Defer the handler, so that it does not run inside the request that is draining the channel.
			queueMicrotask(async () => {
				const handler = this.#handlers.get(message.name);
				this.#channel?.post({ kind: 'reply', id: message.id, results: handler === undefined ? [] : [await handler(message.args)] });
			});
		}
	}
}
