/** Bugs that the simulator's own ports inject, because they cannot be expressed as a patch to the product. */
import type { Slot } from '../../../src/base/brand.ts';
import { TREE } from '../../../src/base/store-trees.ts';
import type { MemoryEngine } from '../../support/storage/memory-engine.ts';
import type { Canary } from './canary.ts';
import { PORT_BUGS } from './planted.ts';

const STATE_KEY = Buffer.from('state');

/** Returns a new Canary if SIM_CANARY names a port bug, and null otherwise. Called once per run. */
export function createPortCanary(): Canary | null {
	const name = process.env['SIM_CANARY'];
	const bug = PORT_BUGS.find((each) => each.name === name);
	return bug === undefined ? null : new StaleCheckpoint();
}

/** Saves the data of the previous checkpoint with the applied index of the current one. */
class StaleCheckpoint implements Canary {
	readonly #previous = new Map<Slot, MemoryEngine>();

	saving(slot: Slot, image: MemoryEngine): MemoryEngine {
		const previous = this.#previous.get(slot);
		this.#previous.set(slot, image.fork());
		const state = image.read((view) => view.get(TREE.meta, STATE_KEY));
		if (previous === undefined || state === null) {
			return image;
		}
		const stale = previous.fork();
		stale.write((view) => view.put(TREE.meta, STATE_KEY, state));
		return stale;
	}
}
