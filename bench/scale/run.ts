/** The state that the cases of one invocation share: the options, the open stores, and the results so far. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Limit, Report } from '../harness/report.ts';
import { spread } from '../harness/results.ts';
import { type Sample, showNumber } from '../harness/sample.ts';
import type { SystemName } from './member.ts';
import { Store } from './store.ts';

export interface RunOptions {
	readonly cases: readonly string[];
	readonly systems: readonly SystemName[];
	readonly gigabytes: number;
	readonly largeGigabytes: number;
	readonly seconds: number;
	readonly minutes: number;
	readonly runs: number;
	/** In seconds. */
	readonly pause: number;
	readonly dataRoot: string;
	readonly corpus: string;
}

export class Run {
	readonly options: RunOptions;
	/** The systems of all cases but `space`, with etcd first. */
	readonly compared: readonly SystemName[];
	readonly quorates: readonly SystemName[];
	readonly report: Report;
	readonly failures: string[] = [];
	/** One value per run. */
	readonly #figures: Record<string, number[]> = {};
	readonly #samples: (Sample & { readonly name: string })[] = [];
	readonly #stores = new Map<SystemName, Store>();

	constructor(options: RunOptions, report: Report) {
		this.report = report;
		this.options = options;
		this.compared = options.systems.filter((system) => system !== 'off');
		this.quorates = this.compared.filter((system) => system !== 'etcd');
		report.save({ failures: this.failures, figures: this.#figures, samples: this.#samples });
	}

	/** Opens the system's filled store, unless it is already open. */
	async store(system: SystemName): Promise<Store> {
		let store = this.#stores.get(system);
		if (store === undefined) {
			store = await Store.create({ ...this.options, system, cgroup: null });
			this.#stores.set(system, store);
			await store.open();
		}
		return store;
	}

	/**
	 * Closes the system's store if it is open, and evicts it from the page cache. A virtual machine may otherwise reclaim those idle pages minutes
	 * later, which stalls the disk during another measurement.
	 */
	async release(system: SystemName): Promise<void> {
		const store = this.#stores.get(system);
		this.#stores.delete(system);
		await store?.close();
		store?.evictFromCache();
	}

	/** Gives a virtual machine time to return freed memory to its host. */
	async pause(): Promise<void> {
		console.log(`pausing for ${this.options.pause} s`);
		await sleep(this.options.pause * 1_000);
	}

	/** Yields the store of each compared system, after releasing the previous one. */
	async *storesInTurn(): AsyncGenerator<Store> {
		for (const system of this.compared) {
			yield await this.store(system);
			if (system !== this.compared.at(-1)) {
				await this.release(system);
			}
		}
	}

	async closeStores(): Promise<void> {
		await Promise.all([...this.#stores.values()].map((store) => store.close()));
		this.#stores.clear();
	}

	record(name: string, value: number): void {
		this.#figures[name] = [...(this.#figures[name] ?? []), value];
		console.log(`FIGURE ${name}: ${showNumber(value)}`);
		this.report.save();
	}

	valuesOf(name: string): readonly number[] {
		return this.#figures[name] ?? [];
	}

	/** Records one figure of a sample. Failed requests get a missed verdict of their own. */
	recordSample(name: string, sample: Sample, figure: 'throughput' | 'writeP99'): void {
		this.#samples.push({ name, ...sample });
		this.record(name, sample.figures[figure] ?? Number.NaN);
		if (errorsOf(sample) > 0) {
			this.report.judge(`${name}: failed requests`, errorsOf(sample), { atMost: 0 });
		}
	}

	/** Reports the median ratio over the runs, if both figures were measured. It gets a verdict only if there is a limit. */
	compare({ of, to }: { readonly of: string; readonly to: string }, limit: Limit | null = null): void {
		const [above, below] = [this.#figures[of], this.#figures[to]];
		if (above === undefined || below === undefined) {
			return;
		}
		const ratio = spread(above.map((value, run) => value / (below[run] ?? Number.NaN))).median;
		if (limit === null) {
			this.record(`${of} / ${to}`, ratio);
		} else {
			this.report.judge(`${of} / ${to}`, ratio, limit);
		}
	}
}

export function errorsOf({ errors }: Sample): number {
	return Object.values(errors).reduce((sum, count) => sum + count, 0);
}
