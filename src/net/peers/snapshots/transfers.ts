/** A member's outgoing snapshot transfers (sender.ts): at most one to each recipient, and one prefix of a file that is still being written. */
import type { Slot } from '../../../base/brand.ts';
import type { OutgoingSnapshot } from '../../../protocol/interfaces/peer-links.ts';
import { removeGradually } from '../../../storage/fs/remove-gradually.ts';
import type { OutgoingTransfer } from './sender.ts';

/** Returns null if the recipient is not a peer, or if the transport is closed. */
export type OpenTransfer = (file: OutgoingSnapshot) => OutgoingTransfer | null;

export class SnapshotTransfers {
	readonly #open: OpenTransfer;
	/** The transfers of complete files, by recipient. */
	readonly #running = new Map<Slot, OutgoingTransfer>();
	/** The transfer whose file is still being written. The store writes one file at a time. */
	#prefix: OutgoingTransfer | null = null;

	constructor(open: OpenTransfer) {
		this.#open = open;
	}

	sendPrefix(file: OutgoingSnapshot, bytesMax: number): void {
		this.cancelPrefix();
		this.#prefix = this.#running.has(file.to) ? null : this.#open(file);
		this.#prefix?.sendPrefix(bytesMax);
	}

	cancelPrefix(): void {
		this.#prefix?.abort();
		this.#prefix = null;
	}

	/** Resolves to true if the recipient has stored the snapshot. The file is deleted first, whatever the result. */
	async send(file: OutgoingSnapshot): Promise<boolean> {
		const transfer = this.#running.has(file.to) ? null : (this.#takePrefixOf(file) ?? this.#open(file));
		const isSent = transfer !== null && (await this.#complete(transfer));
		await removeGradually(file.path).catch(() => {});
		return isSent;
	}

	/** Must be called when a peer is removed. */
	abortTo(member: Slot): void {
		this.#running.get(member)?.abort();
		if (this.#prefix?.file.to === member) {
			this.cancelPrefix();
		}
	}

	/** Cancels the prefix if it belongs to another file or term. */
	#takePrefixOf({ path, leaderTerm }: OutgoingSnapshot): OutgoingTransfer | null {
		if (this.#prefix?.file.path !== path || this.#prefix.file.leaderTerm !== leaderTerm) {
			this.cancelPrefix();
		}
		const prefix = this.#prefix;
		this.#prefix = null;
		return prefix;
	}

	async #complete(transfer: OutgoingTransfer): Promise<boolean> {
		this.#running.set(transfer.file.to, transfer);
		transfer.complete();
		const isSent = await transfer.result;
		this.#running.delete(transfer.file.to);
		return isSent;
	}
}
