/**
 * Limits v2 writes to a share of the backend quota left over by v3. While v3 auth is enabled, the v2 API stays open to clients that are not v3 users.
 * Because v2 writes ignore the NOSPACE alarm, these clients could otherwise fill the quota and block v3 writes. The limit is checked before a write
 * is proposed, not when it is applied, so that members on different releases cannot diverge.
 */

import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { ReadView } from '../../base/engine.ts';
import { CODES } from '../../base/error-codes.ts';
import { COMMAND_KIND, type CommandKind } from '../../protocol/command.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import { forCall, type ProposalDone } from '../../protocol/interfaces/proposal-done.ts';
import { list } from '../../state/members/table.ts';
import { decodeV2AuthCommand } from '../../state/v2/auth/changes.ts';
import { walk } from '../../state/v2/nodes.ts';
import { splitPath } from '../../state/v2/path.ts';
import { NODE_KIND } from '../../state/v2/record.ts';
import { decodeV2Request, V2_OPERATION, type V2Request } from '../../state/v2/request-codec.ts';

export type V2Writer = Pick<ApiWorker, 'reader' | 'propose'>;

export interface V2ShareOptions {
	/** If negative, there is no quota and only disk space limits writes. */
	readonly quotaBytes: number;
	/** This member's number of API workers. Each admits writes independently. */
	readonly apiWorkers: number;
}

export interface V2Sizes {
	readonly usedBytes: number;
	/** The part of `usedBytes` taken by v2's keys, users and event history. */
	readonly v2Bytes: number;
	/** Free disk space, or null if unknown. */
	readonly freeBytes: number | null;
}

interface Demand {
	/** An upper bound on the bytes that the write adds to the store. */
	readonly bytes: number;
	readonly share: number;
}

const ANONYMOUS_SHARE = 0.5;
/**
 * The share for v2 users and for small updates of existing keys. It is below 1 because any client can create a user before auth is enabled. Small
 * updates keep heartbeats and locks alive. They also free space, by pushing the large values of deleted keys out of the event history.
 */
const PRIVILEGED_SHARE = 0.9;
const SMALL_UPDATE_BYTES_MAX = 2_048;
/** A value takes up to three times its size: it is stored in both its node and its event, and database pages may be half empty. */
const COPIES = 3;
const DIRECTORY_BYTES = 256;
const PAGE_BYTES = 4_096;

export class V2QuotaShare implements V2Writer {
	readonly #options: V2ShareOptions;
	readonly #worker: V2Writer;
	readonly #sizes: () => V2Sizes;
	/** The bytes of in-flight writes, which the store's size does not include yet. */
	#pendingBytes = 0;

	constructor(options: V2ShareOptions, worker: V2Writer, sizes: () => V2Sizes) {
		this.#options = options;
		this.#worker = worker;
		this.#sizes = sizes;
	}

	/** A getter, because the reader changes when a snapshot replaces the store. */
	get reader(): ApiWorker['reader'] {
		return this.#worker.reader;
	}

	/** Accepts v2 and v2_auth commands. Deletes are always admitted. */
	propose(kind: CommandKind, body: Uint8Array, done: ProposalDone): void {
		const demand = kind === COMMAND_KIND.v2 ? this.reader.read((view) => demandOfKey(view, body)) : demandOfAuth(body);
		if (demand !== null && this.#pendingBytes + demand.bytes > this.#allowance(demand.share)) {
			done(CODES.v2_share_exceeded.code, EMPTY_BYTES);
			return;
		}
		const bytes = demand?.bytes ?? 0;
		this.#pendingBytes += bytes;
		const release: ProposalDone = (code, response) => {
			this.#pendingBytes -= bytes;
			done(code, response);
		};
		this.#worker.propose(kind, body, forCall(done.clientCall, release));
	}

	/** Returns the bytes that this worker may still admit. Workers do not coordinate, so the remaining share is split evenly across the cluster. */
	#allowance(share: number): number {
		const { quotaBytes, apiWorkers } = this.#options;
		const { usedBytes, v2Bytes, freeBytes: diskFreeBytes } = this.#sizes();
		const freeBytes = Math.min(quotaBytes < 0 ? Number.POSITIVE_INFINITY : quotaBytes - usedBytes, diskFreeBytes ?? Number.POSITIVE_INFINITY);
		const members = Math.max(1, this.reader.read(list).length);
		return (share * (freeBytes + v2Bytes) - v2Bytes) / (members * apiWorkers);
	}
}

/** Returns null if the write adds nothing. */
function demandOfKey(view: ReadView, body: Uint8Array): Demand | null {
	const request = decodeV2Request(body);
	if (request === null || isDelete(request)) {
		return null;
	}
	const names = splitPath(request.path);
	const found = walk(view, names, 0);
	// The write's event stores the old value too (twice for a refresh).
	const oldBytes = found.ok && found.node.kind === NODE_KIND.file ? found.node.value.length : 0;
	const size = request.path.length + request.value.length + oldBytes;
	const isSmallUpdate = found.ok && request.operation !== V2_OPERATION.create_in_order && size <= SMALL_UPDATE_BYTES_MAX;
	const isUser = (request.user?.length ?? 0) > 0;
	return { bytes: COPIES * size + DIRECTORY_BYTES * names.length + PAGE_BYTES, share: isUser || isSmallUpdate ? PRIVILEGED_SHARE : ANONYMOUS_SHARE };
}

function isDelete({ operation }: V2Request): boolean {
	return operation === V2_OPERATION.delete || operation === V2_OPERATION.compare_and_delete;
}

function demandOfAuth(body: Uint8Array): Demand | null {
	const command = decodeV2AuthCommand(body);
	if (command === null || (command.change.kind !== 'put_user' && command.change.kind !== 'put_role')) {
		return null;
	}
	return { bytes: COPIES * body.length + PAGE_BYTES, share: command.by === '' ? ANONYMOUS_SHARE : PRIVILEGED_SHARE };
}
