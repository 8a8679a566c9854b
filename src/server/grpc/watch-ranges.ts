/**
 * Remembers the key range of each watch of one stream, so that a watch can be canceled when its user loses the permission. The other watches of the
 * stream continue. Responses that the watch worker has sent before it receives the cancellation are dropped.
 */
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import { bigintFromLong } from '../../protocol/etcdpb/long-id.ts';
import { isCanceledResponse, isCreatedResponse } from '../../protocol/etcdpb/watch-flags.ts';
import type { WatchRequest } from '../../protocol/interfaces/watches.ts';
import type { MayRead } from '../auth/served-methods.ts';

/** The keys are latin1 strings, which are much smaller than buffers. */
interface Range {
	readonly key: string;
	readonly rangeEnd: string;
}

export interface WatchRangesOwner {
	/** Must cancel the watch at the watch worker, and report that to the client. */
	revoke(watchId: bigint): void;
}

export class WatchRanges {
	readonly #owner: WatchRangesOwner;
	/** One entry per create request without a response, oldest first. Null if the request was refused, or has lost its permission since. */
	#creating: (Range | null)[] = [];
	readonly #open = new Map<bigint, Range>();
	/** The revoked watches whose cancellation the watch worker has not confirmed. Null if there are none. */
	#revoked: Set<bigint> | null = null;

	constructor(owner: WatchRangesOwner) {
		this.#owner = owner;
	}

	get isRevoking(): boolean {
		return this.#revoked !== null;
	}

	/** `request` is null if it was refused. */
	onCreate(request: WatchRequest | null): void {
		this.#creating.push(request && { key: textOf(request.key), rangeEnd: textOf(request.rangeEnd) });
	}

	/** Returns true if the response belongs to a revoked watch, and must not be sent. */
	drops(response: Uint8Array): boolean {
		if (this.#revoked === null || isCreatedResponse(response)) {
			return false;
		}
		const { id, canceled } = read(response);
		const isRevoked = canceled ? this.#revoked.delete(id) : this.#revoked.has(id);
		this.#revoked = this.#revoked.size === 0 ? null : this.#revoked;
		return isRevoked;
	}

	/** Called after a response has been sent. */
	onSent(response: Uint8Array): void {
		if (this.#creating.length > 0 && isCreatedResponse(response)) {
			const range = this.#creating.shift() ?? null;
			const { id, canceled } = read(response);
			if (!canceled && range === null) {
				this.#revoke(id);
			} else if (!canceled && range !== null) {
				this.#open.set(id, range);
			}
		} else if (isCanceledResponse(response)) {
			this.#open.delete(read(response).id);
		}
	}

	reauthorize(mayRead: MayRead): void {
		const isPermitted = ({ key, rangeEnd }: Range): boolean =>
			mayRead({ key: Buffer.from(key, 'latin1'), rangeEnd: Buffer.from(rangeEnd, 'latin1') });
		this.#creating = this.#creating.map((range) => (range !== null && isPermitted(range) ? range : null));
		for (const [id, range] of this.#open) {
			if (!isPermitted(range)) {
				this.#revoke(id);
			}
		}
	}

	#revoke(id: bigint): void {
		this.#open.delete(id);
		this.#revoked ??= new Set();
		this.#revoked.add(id);
		this.#owner.revoke(id);
	}
}

function read(response: Uint8Array): { readonly id: bigint; readonly canceled: boolean } {
	const { watch_id, canceled } = etcdserverpb.WatchResponse.decode(response);
	return { id: bigintFromLong(watch_id), canceled };
}

function textOf(bytes: Uint8Array): string {
	return Buffer.from(bytes).toString('latin1');
}
