/** Counts the keys and bytes under each tenant's prefix. Runs in time slices, because a large prefix would otherwise block the store for seconds. */

import type { StoreEnvironment } from '../../protocol/interfaces/store-environment.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import type { WatchedPrefixes } from '../../state/usage/watched-prefixes.ts';
import type { StoreHasherPorts } from './hasher.ts';

export interface PrefixCountPorts extends Omit<StoreHasherPorts, 'environment'> {
	readonly watched: WatchedPrefixes;
	readonly environment: Pick<StoreEnvironment, 'engine' | 'mustWait'>;
}

const PAGE_RECORDS = 64;

export class PrefixCount {
	readonly #ports: PrefixCountPorts;
	#scheduled = false;

	constructor(ports: PrefixCountPorts) {
		this.#ports = ports;
	}

	schedule(): void {
		if (this.#ports.watched.hasWork && !this.#scheduled) {
			this.#scheduled = true;
			this.#ports.executor.run(() => {
				this.#scheduled = false;
				this.#run();
			});
		}
	}

	#run(): void {
		const { watched, environment, slice, mayRead } = this.#ports;
		if (!mayRead() || environment.mustWait) {
			return;
		}
		slice.begin();
		environment.engine.write((view) => {
			do {
				watched.count(view, PAGE_RECORDS);
			} while (watched.hasWork && !slice.isSpent(PAGE_RECORDS));
			watched.save(view, readStoreState(view).revision);
		});
		this.schedule();
	}
}
