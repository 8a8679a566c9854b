/** Times sequential puts, and compares their latency inside and outside given time spans. The figures are only reported, and never asserted. */
import { quantile } from '../../../src/base/quantile.ts';
import { KvClient } from '../clients/kv-client.ts';

export interface Span {
	readonly from: number;
	readonly to: number;
}

export interface Compared {
	readonly all: number;
	readonly within: number;
	readonly outside: number;
	readonly counts: readonly number[];
}

const PAUSE_MS = 10;

export class PutTimes {
	readonly #clients: readonly KvClient[];
	readonly #times: { readonly at: number; readonly milliseconds: number }[] = [];
	#isStopping = false;
	readonly #running: Promise<void>;

	constructor(endpoints: readonly string[]) {
		this.#clients = endpoints.map((endpoint) => new KvClient(endpoint));
		this.#running = this.#run();
	}

	async stop(): Promise<void> {
		this.#isStopping = true;
		await this.#running;
		for (const client of this.#clients) {
			client.close();
		}
	}

	/** Returns the p99 in milliseconds of all puts, of those inside `spans`, and of those outside. Puts that began in `excluded` are ignored. */
	compare(spans: readonly Span[], excluded: readonly Span[]): Compared {
		const isIn = (list: readonly Span[], at: number): boolean => list.some(({ from, to }) => at >= from && at <= to);
		const counted = this.#times.filter(({ at }) => !isIn(excluded, at));
		const inside = counted.filter(({ at }) => isIn(spans, at));
		const others = counted.filter(({ at }) => !isIn(spans, at));
		const groups = [counted, inside, others].map((puts) => puts.map(({ milliseconds }) => milliseconds));
		const [all = 0, within = 0, outside = 0] = groups.map((times) =>
			quantile(
				times.sort((a, b) => a - b),
				0.99,
			),
		);
		return { all, within, outside, counts: groups.map(({ length }) => length) };
	}

	async #run(): Promise<void> {
		for (let i = 0; !this.#isStopping; i++) {
			const at = Date.now();
			const began = performance.now();
			try {
				await this.#clients[i % this.#clients.length]?.put('times', String(i));
				this.#times.push({ at, milliseconds: performance.now() - began });
			} catch {
				// The member was killed. The next put goes to the next member.
			}
			await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
		}
	}
}
