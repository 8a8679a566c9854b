/**
 * Installs received snapshots and writes snapshots for followers, one at a time. A received snapshot replaces the store once all queued entries have
 * been applied.
 */
import { assert } from '../../base/assert.ts';
import type { Slot } from '../../base/brand.ts';
import { FatalError } from '../../base/exit-codes.ts';
import type { AppliedPoint } from '../../protocol/interfaces/store-environment.ts';
import type { Restore } from '../../protocol/messages.ts';
import type { Membership } from '../../raft/state.ts';
import type { StorePorts } from './ports.ts';
import type { ReaderMoves } from './reader-moves.ts';

export interface StoreSnapshotsPorts extends StorePorts {
	readonly moves: ReaderMoves;
	/** Reloads the actor's state from the installed store. */
	readonly reopen: () => { readonly applied: AppliedPoint; readonly membership: Membership };
	/** Announces the installed store to the other actors. */
	readonly announce: () => void;
}

export class StoreSnapshots {
	readonly #ports: StoreSnapshotsPorts;
	/** The received snapshot, or null. Installing it takes many iterations, during which no entries are applied. */
	#restore: { readonly message: Restore; begun: boolean } | null = null;
	/** Members waiting for a snapshot, in order. The snapshot being written is for the first member. */
	readonly #spools: Slot[] = [];
	#spooling = false;
	/** Counts snapshots that were received completely but could not be installed. */
	refused = 0;

	constructor(ports: StoreSnapshotsPorts) {
		this.#ports = ports;
	}

	/** True from the receipt of a snapshot until its installation ends. */
	get hasReceived(): boolean {
		return this.#restore !== null;
	}

	get isInstalling(): boolean {
		return this.#restore?.begun === true;
	}

	get isIdle(): boolean {
		return this.#restore === null && !this.#spooling;
	}

	received(message: Restore): void {
		assert(this.#restore === null, 'received a snapshot while another is being installed');
		this.#restore = { message, begun: false };
	}

	requested(to: Slot): void {
		if (!this.#spools.includes(to)) {
			this.#spools.push(to);
		}
	}

	/** Starts installing the received snapshot. The caller must have applied all queued entries. */
	install(): void {
		// An outgoing snapshot must finish first, because it reads the store files that are about to be replaced.
		if (this.#restore === null || this.#restore.begun || this.#spooling) {
			return;
		}
		this.#restore.begun = true;
		const { index, term, path } = this.#restore.message;
		const { environment, outbox, logger, reopen, announce, moves } = this.#ports;
		logger.log('info', 'installing a snapshot', { index, term, path });
		environment.install(path, { index, term }, (ok) => {
			this.#restore = null;
			if (!ok) {
				this.#refuse({ index, term, path });
				return;
			}
			const { applied, membership } = reopen();
			if (applied.index !== index || applied.term !== term) {
				const found = `${applied.index} in term ${applied.term}`;
				throw new FatalError('store_damaged', `store: snapshot ${path} is at index ${found}, expected ${index} in term ${term}`);
			}
			environment.discardFile(path);
			// Invariant: the raft actor learns of the members' names first (actors/raft/abstention.ts).
			announce();
			outbox.post('raft', { kind: 'restored', index, term, membership });
			moves.toSnapshot();
		});
	}

	/** Starts writing a snapshot of the current store for the next waiting member. */
	write(applied: AppliedPoint): void {
		const to = this.#spools[0];
		if (to === undefined || this.#spooling) {
			return;
		}
		this.#spooling = true;
		const { environment, outbox } = this.#ports;
		const done = (path: string | null, { index, term }: AppliedPoint): void => {
			this.#spooling = false;
			this.#spools.shift();
			outbox.post('peer', { kind: 'snapshot_spooled', to, index, term, path: path ?? '', ok: path !== null });
		};
		environment.spool(applied, done, (path, bytesMax) => {
			outbox.post('peer', { kind: 'snapshot_spooling', to, index: applied.index, term: applied.term, path, bytesMax });
		});
	}

	/** Discards a snapshot that is incompatible, mislabeled or too large for the disk. The member keeps running, to avoid a crash loop. */
	#refuse({ index, term, path }: Omit<Restore, 'kind'>): void {
		this.refused += 1;
		const { environment, outbox, logger } = this.#ports;
		logger.log('error', 'failed to install the received snapshot; this member lags behind until it receives another', {
			index,
			term,
			path,
		});
		environment.discardFile(path);
		outbox.post('raft', { kind: 'restore_failed', index, term });
	}
}
