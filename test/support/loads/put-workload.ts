/**
 * A workload of writers that each put unique keys in sequence, and switch members after an error. It records the acknowledged puts outside the system
 * under test. A put without a response has an unknown outcome, so its key may or may not exist afterward.
 */

import { SeededRandom } from '../../../src/base/random.ts';
import type { ClientTls } from '../clients/client-tls.ts';
import { RpcError } from '../clients/grpc-client.ts';
import { KvClient } from '../clients/kv-client.ts';
import { delay, eventually } from '../eventually.ts';
import { testSeed } from '../seed.ts';
import { waitingFor } from '../waits.ts';
import { type FailureTally, failureKind, NO_FAILURES } from './write-failures.ts';

export interface WorkloadOptions {
	readonly endpoints: readonly string[];
	readonly tls?: ClientTls;
	readonly writers: number;
	readonly valueBytes?: number;
	/** The prefix of all keys. Defaults to `w`. */
	readonly prefix?: string;
	readonly deadlineMs?: number;
	/**
	 * Limits the total rate of all writers, because a higher rate would only take CPU from members that are starting or electing a leader. The
	 * PUTS_PER_SECOND variable sets the limit. The default is 200, and 0 (used by npm run prove) means unlimited.
	 */
	readonly isPaced?: boolean;
	/** The rate of a paced workload if PUTS_PER_SECOND is unset. Lower it if the test's other activity dominates the run time. */
	readonly putsPerSecond?: number;
}

const DEADLINE_MS = 3_000;
const PUTS_PER_SECOND = 200;
/** The pause after an error, because the next member may not be ready either. */
const PAUSE_MS = 20;
/** After an error, a paced writer waits this many of its usual pauses, because an error costs both sides more than a put. */
const PAUSES_AFTER_ERROR = 4;
const PAGE_KEYS = 2_000;
const PROGRESS_WITHIN_MS = 120_000;
const FAILURES_MAX = 1_000;

export class PutWorkload {
	readonly #options: WorkloadOptions;
	#clients: readonly KvClient[];
	/** Clients that `use` has replaced. They may still have puts in flight. */
	readonly #formerClients: KvClient[] = [];
	readonly #failures: RpcError[] = [];
	/** The sequence numbers of the acknowledged puts, per writer. */
	readonly #acknowledged: number[][];
	readonly #next: number[];
	/** A writer's mean pause after each put. */
	readonly #pauseMs: number;
	readonly #random = new SeededRandom(testSeed());
	#count = 0;
	#tally: FailureTally = NO_FAILURES;
	#running: Promise<unknown> | null = null;
	#isStopping = false;

	constructor(options: WorkloadOptions) {
		this.#options = options;
		this.#clients = options.endpoints.map((endpoint) => new KvClient(endpoint, this.#options.tls));
		this.#acknowledged = Array.from({ length: options.writers }, () => []);
		this.#next = Array.from({ length: options.writers }, () => 0);
		const perSecond = Number(process.env['PUTS_PER_SECOND'] ?? options.putsPerSecond ?? PUTS_PER_SECOND);
		this.#pauseMs = options.isPaced === true && perSecond > 0 ? (1_000 * options.writers) / perSecond : 0;
	}

	get acknowledged(): number {
		return this.#count;
	}

	/** The number of puts that ended without an acknowledgment. */
	get unknown(): number {
		return Object.values(this.#tally).reduce((total, count) => total + count, 0);
	}

	/** The number of failed puts, by kind. */
	get tally(): FailureTally {
		return this.#tally;
	}

	/** The errors of the first FAILURES_MAX unacknowledged puts. */
	get failures(): readonly RpcError[] {
		return this.#failures;
	}

	/** Sends later puts to these endpoints. Puts in flight are not affected. */
	use(endpoints: readonly string[]): void {
		this.#formerClients.push(...this.#clients);
		this.#clients = endpoints.map((endpoint) => new KvClient(endpoint, this.#options.tls));
	}

	start(): void {
		this.#isStopping = false;
		this.#running = Promise.all(this.#acknowledged.map((_, writer) => this.#write(writer)));
	}

	async stop(): Promise<void> {
		this.#isStopping = true;
		const awake = setInterval(() => {}, 1_000);
		await waitingFor('the puts in flight to finish', Promise.resolve(this.#running)).finally(() => clearInterval(awake));
		for (const client of [...this.#clients, ...this.#formerClients]) {
			client.close();
		}
	}

	/** Waits until `more` additional puts have been acknowledged. */
	async progress(more: number): Promise<void> {
		const goal = this.#count + more;
		await eventually(() => this.#count >= goal, { what: `${more} more acknowledged puts`, withinMs: PROGRESS_WITHIN_MS });
	}

	/** Returns up to ten acknowledged keys that are missing or wrong in the member's local store. A correct member has none. */
	async missingAt(client: KvClient): Promise<readonly string[]> {
		const held = await this.#readAll(client);
		const missing: string[] = [];
		for (const [writer, numbers] of this.#acknowledged.entries()) {
			for (const number of numbers) {
				const key = this.#key(writer, number);
				if (held.get(key) !== this.#value(writer, number) && missing.length < 10) {
					missing.push(key);
				}
			}
		}
		return missing;
	}

	async #write(writer: number): Promise<void> {
		let at = writer % this.#clients.length;
		while (!this.#isStopping) {
			const number = this.#next[writer] ?? 0;
			this.#next[writer] = number + 1;
			try {
				const client = this.#clients[at % this.#clients.length] as KvClient;
				await client.put(this.#key(writer, number), this.#value(writer, number), this.#options.deadlineMs ?? DEADLINE_MS);
				this.#acknowledged[writer]?.push(number);
				this.#count++;
				if (this.#pauseMs > 0) {
					await delay((this.#pauseMs * this.#random.below(200)) / 100);
				}
			} catch (error) {
				this.#recordFailure(error);
				at = (at + 1) % this.#clients.length;
				await idle(Math.max(PAUSE_MS, PAUSES_AFTER_ERROR * this.#pauseMs));
			}
		}
	}

	#recordFailure(error: unknown): void {
		if (!(error instanceof RpcError)) {
			throw error;
		}
		const kind = failureKind(error);
		this.#tally = { ...this.#tally, [kind]: this.#tally[kind] + 1 };
		if (this.#failures.length < FAILURES_MAX) {
			this.#failures.push(error);
		}
	}

	/** Reads this workload's keys from the member's local store, with paginated serializable reads. */
	async #readAll(client: KvClient): Promise<Map<string, string>> {
		const held = new Map<string, string>();
		const prefix = `${this.#options.prefix ?? 'w'}/`;
		const rangeEnd = `${prefix.slice(0, -1)}0`;
		let from = prefix;
		for (;;) {
			const page = await client.range(from, { rangeEnd, limit: PAGE_KEYS, serializable: true, deadlineMs: 30_000 });
			for (const { key, value } of page.kvs) {
				held.set(key, value);
				from = `${key}\0`;
			}
			if (!page.more) {
				return held;
			}
		}
	}

	#key(writer: number, number: number): string {
		return `${this.#options.prefix ?? 'w'}/${writer}/${number}`;
	}

	#value(writer: number, number: number): string {
		return `${writer}:${number}`.padEnd(this.#options.valueBytes ?? 0, '.');
	}
}

/** A delay that does not keep the process alive. A failed test does not stop its writers, which would otherwise retry forever. */
function idle(milliseconds: number): Promise<void> {
	return new Promise((resolve) => {
		setTimeout(resolve, milliseconds).unref();
	});
}
