/** Records all changes that one member reports. When its stream ends, the watcher resumes after the last revision that it received. */
import type { EtcdCaller } from '../../support/clients/etcd-caller.ts';
import { delay } from '../../support/eventually.ts';
import { REGISTRY } from './cluster.ts';
import { type Change, digestOf } from './history.ts';
import { changeOf } from './recorder.ts';

const DELETE = 1;
const RECONNECT_MS = 200;

export class Watcher {
	/** Empty without `keepsChanges`. Millions of objects would slow the load down by garbage collection. */
	readonly changes: Change[] = [];
	/** The digest of each change. */
	readonly digests: number[] = [];
	/** The last revision received. */
	revision: number;
	/** Why the latest stream ended. */
	lastError = 'none';
	readonly #keepsChanges: boolean;

	constructor(revision: number, { keepsChanges }: { keepsChanges: boolean }) {
		this.#keepsChanges = keepsChanges;
		this.revision = revision;
	}

	/** Returns once the signal is aborted and the stream has ended. */
	async follow(caller: EtcdCaller, signal: AbortSignal): Promise<void> {
		while (!signal.aborted) {
			this.lastError = await this.#readStream(caller).catch(String);
			await delay(RECONNECT_MS);
		}
	}

	async #readStream(caller: EtcdCaller): Promise<string> {
		const cancellation = Promise.withResolvers<string>();
		const stream = await caller.watch({ ...REGISTRY, start_revision: this.revision + 1, prev_kv: true }, (response) => {
			for (const { type, kv } of response.events) {
				this.revision = Number(kv.mod_revision);
				const change = type === DELETE ? { key: kv.key, revision: this.revision, checksum: null } : changeOf(kv);
				this.digests.push(digestOf(change));
				if (this.#keepsChanges) {
					this.changes.push(change);
				}
			}
			if (response.canceled) {
				cancellation.resolve(`canceled with compact revision ${response.compact_revision}: ${response.cancel_reason}`);
			}
		});
		return Promise.race([stream.ended, cancellation.promise]).finally(() => stream.close());
	}
}
