/** All usage tracking for one store: the per-folder map for display, and the exact prefix counts for enforcing limits. */
import type { KeyObserver } from '../mvcc/key-observer.ts';
import { SpaceMap } from './space-map.ts';
import { WatchedPrefixes } from './watched-prefixes.ts';

export class StoreSpace implements KeyObserver {
	readonly map = new SpaceMap();
	readonly watched = new WatchedPrefixes();
	/** The number of key versions written, including deletions. */
	written = 0;

	changed(key: Uint8Array, keys: -1 | 0 | 1, bytes: number): void {
		this.written += 1;
		this.map.changed(key, keys, bytes);
		this.watched.changed(key, keys, bytes);
	}
}
