/** Estimates etcd's largest request from its changes. All puts of one revision came in one request. */
import { bytesOf, type Change } from './change.ts';

export class LargestRequest {
	/** The two maxima can belong to different requests. */
	bytes = 0;
	puts = 0;
	#current = { revision: 0, bytes: 0, puts: 0 };

	/** Must be called in the order of the revisions. */
	note(change: Change): void {
		if (change.isDeletion) {
			return;
		}
		if (change.modRevision !== this.#current.revision) {
			this.#current = { revision: change.modRevision, bytes: 0, puts: 0 };
		}
		this.#current.bytes += bytesOf(change);
		this.#current.puts += 1;
		this.bytes = Math.max(this.bytes, this.#current.bytes);
		this.puts = Math.max(this.puts, this.#current.puts);
	}
}
