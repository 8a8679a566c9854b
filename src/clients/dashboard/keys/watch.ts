/** Reports the changes under a prefix. The v3 watch shares the page's event stream, because browsers limit the connections per host. */
import type { TailBatch } from '../../../protocol/interfaces/key-tail.ts';
import type { Live, Tail } from '../data/live.ts';
import type { Query } from './place.ts';
import { readListing } from './requests.ts';

export interface WatchListener {
	/** Returns the revision after which changes are wanted. */
	readonly revision: () => number;
	/** Receives keys and values as bytes. A batch with a problem is the last one. */
	readonly onBatch: (batch: TailBatch) => void;
	/** Called after a reconnection, which may have reached a restored store, or found other permissions. */
	readonly onResumed: () => void;
}

/** The next page's watch usually replaces the previous one within this time, which saves a reconnection. */
const LINGER_MILLISECONDS = 1_000;
const POLL_MILLISECONDS = 1_000;

/** Watches until the returned function is called. */
export function watch(query: Query, listener: WatchListener, follow: Live['follow']): () => void {
	return query.keyspace === 'v3' ? watchV3(query, listener, follow) : pollV2(query, listener);
}

function watchV3({ prefix }: Query, { revision, onBatch, onResumed }: WatchListener, follow: Live['follow']): () => void {
	let attempts = 0;
	let isResuming = false;
	let isStopped = false;
	const tail: Tail = {
		parameters: () => {
			attempts += 1;
			isResuming = attempts > 1;
			return new URLSearchParams({ tail: btoa(prefix), after: String(revision()) });
		},
		onBatch: (batch) => {
			if (!isStopped) {
				onBatch({ ...batch, rows: batch.rows.map((row) => ({ ...row, key: atob(row.key), value: atob(row.value) })) });
				if (isResuming) {
					isResuming = false;
					onResumed();
				}
			}
		},
	};
	follow(() => tail);
	return () => {
		isStopped = true;
		setTimeout(() => follow((current) => (current === tail ? null : current)), LINGER_MILLISECONDS);
	};
}

/** Polls the v2 index with an empty listing. A v2 watch would take a second connection, and has no bound on what it sends. */
function pollV2(query: Query, { revision, onBatch }: WatchListener): () => void {
	let isStopped = false;
	const poll = async (): Promise<void> => {
		const found = isStopped || document.hidden ? null : await readListing(query, { lo: '', hi: '' });
		if (isStopped) {
			return;
		}
		if (found !== null && 'failure' in found) {
			onBatch({ rows: [], revision: 0, hasGap: false, problem: found.message });
			return;
		}
		if (found !== null) {
			onBatch({ rows: [], revision: found.revision, hasGap: found.revision !== revision(), problem: '' });
		}
		setTimeout(poll, POLL_MILLISECONDS);
	};
	setTimeout(poll, POLL_MILLISECONDS);
	return () => {
		isStopped = true;
	};
}
