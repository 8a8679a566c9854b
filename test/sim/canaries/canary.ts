/** The simulator's hook for a planted bug that cannot be expressed as a patch to the product. The product has no such hook. */
import type { Slot } from '../../../src/base/brand.ts';
import type { MemoryEngine } from '../../support/storage/memory-engine.ts';

export interface Canary {
	/** Returns the image that a checkpoint saves instead of `image`. */
	saving(slot: Slot, image: MemoryEngine): MemoryEngine;
}
