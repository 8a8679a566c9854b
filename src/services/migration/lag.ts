/** Tracks how far the store is behind the source. The state is kept across the driver's sessions, because a stuck watch ends its session. Pure. */

/** A longer lag blocks the cutover. Requests to this cluster wait until the store has caught up, and clients commonly time out after 5 s. */
const STUCK_MILLISECONDS = 5_000;
/** Each session watches the next member of the source, so one faulty member does not cause a snapshot. */
const SILENCES_MAX = 3;

export class Lag {
	/** The source's revision at the last check, minus the store's revision at that time. */
	revisions = 0;
	/** A revision of the source that the store lacks, and when the source first reported it. */
	#awaited: { readonly revision: number; readonly since: number } | null = null;
	#silences = { revision: 0, count: 0 };

	/** `now` is in milliseconds, on a monotonic clock. */
	observe({ source, store }: { readonly source: number; readonly store: number }, now: number): void {
		this.revisions = Math.max(0, source - store);
		if (this.#awaited === null || store >= this.#awaited.revision) {
			this.#awaited = source > store ? { revision: source, since: now } : null;
		}
	}

	obstacles({ store, now }: { readonly store: number; readonly now: number }): readonly string[] {
		const isStuck = this.#awaited !== null && store < this.#awaited.revision && now - this.#awaited.since > STUCK_MILLISECONDS;
		return isStuck ? [`this cluster is more than ${STUCK_MILLISECONDS} ms behind etcd: it is at revision ${store}`] : [];
	}

	/** Counts a watch that delivered nothing after the store's revision. Returns true if another watch from that revision is pointless. */
	countSilence(store: number): boolean {
		this.#silences = { revision: store, count: store === this.#silences.revision ? this.#silences.count + 1 : 1 };
		return this.#silences.count >= SILENCES_MAX;
	}
}
