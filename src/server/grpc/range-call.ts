/**
 * KV.Range. Nearly all ranges fit in one page (batch of keys) and are served immediately. A larger range is read and encoded page by page, and sent
 * without copying the pages. If its revision is compacted meanwhile, the read restarts, unless the client requested a specific revision.
 */

import { CODES, GRPC } from '../../base/error-codes.ts';
import { GZIP_RESPONSE_BYTES_MAX, RANGE_RESTARTS_MAX, RESPONSE_BYTES_MAX } from '../../base/limits.ts';
import { encodeRangeHead, encodeRangeResponse, encodeRangeTail } from '../../protocol/etcdpb/kv-responses.ts';
import { recyclerOf } from '../../protocol/etcdpb/range-part.ts';
import type { FoundKey } from '../../protocol/interfaces/api-worker.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { checkRange } from '../../state/auth/check.ts';
import type { Identity } from '../../state/auth/identity.ts';
import type { RangeOperation } from '../../state/mvcc/operations.ts';
import { checkRangeShape } from '../../state/mvcc/range.ts';
import { hasFilter } from '../../state/mvcc/range-reader.ts';
import type { LongRead, LongReads } from '../fairness/long-reads.ts';
import { type Page, PagedRange } from './paged-range.ts';
import { failWithCode, headerAt, type ServiceContext } from './service-context.ts';

export interface RangeContext extends ServiceContext {
	readonly longReads: LongReads;
}

/** Converts `PagedRange.cost` to response bytes: one unit of read work takes about as long as sending this many bytes. */
const COST_BYTES = 1_024;
/** A response up to this size is sent even while others exhaust the memory budget. */
const UNCOUNTED_BYTES = 64 * 2 ** 10;

/** Serves the range. Returns the work done so far, expressed in response bytes, which counts against the worker's time slice. */
export function serveRange(context: RangeContext, operation: RangeOperation, call: RpcCall, identity: Identity): number {
	const range = new PagedRange(context, operation, identity);
	const page = range.page();
	const spent = operation.rangeEnd.length === 0 ? 0 : range.cost * COST_BYTES;
	if (typeof page === 'number') {
		failWithCode(call, page);
		return spent;
	}
	if (page.isLast) {
		return Math.max(spent, sendSinglePage(context, call, range, page));
	}
	const large = new LargeRange(context, operation, call, identity);
	if (context.longReads.isFreeFor(large)) {
		large.begin(range, page);
	}
	if (!context.longReads.add(large)) {
		large.release();
		failWithCode(call, CODES.too_many_requests.code);
	}
	return spent;
}

/** True if the request reads only the current value of a single key. */
export function isGet(operation: RangeOperation): boolean {
	const { rangeEnd, revision, keysOnly, countOnly } = operation;
	return rangeEnd.length === 0 && revision <= 0 && !keysOnly && !countOnly && !hasFilter(operation) && checkRangeShape(operation) === CODES.ok.code;
}

/** Responds to a single-key read for which the store actor has already looked up the key. Returns the size of the key-value in bytes. */
export function sendFoundKey(
	context: ServiceContext,
	operation: RangeOperation,
	{ revision, kv }: FoundKey,
	call: RpcCall,
	identity: Identity,
): number {
	const code = context.worker.reader.read((view) => checkRange(context.tables.of(view), identity, operation));
	if (code !== CODES.ok.code) {
		failWithCode(call, code);
		return 0;
	}
	const kvs = kv === null ? [] : [kv];
	call.succeed(encodeRangeResponse(headerAt(context, revision), { kind: 'range', revision, kvs, more: false, count: kvs.length }));
	return kv?.length ?? 0;
}

/** Returns the size of the key-values in bytes. */
function sendSinglePage(context: ServiceContext, call: RpcCall, range: PagedRange, { pieces }: Page): number {
	const { revision, count, more } = range;
	const header = headerAt(context, revision);
	const bytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
	// Sending the response in parts saves a copy, but rules out compression.
	if (bytes > GZIP_RESPONSE_BYTES_MAX) {
		sendWithinBudget(context, call, [encodeRangeHead(header), ...pieces, encodeRangeTail(range)], recyclerOf(pieces));
	} else {
		call.succeed(encodeRangeResponse(header, { kind: 'range', revision, kvs: [], more, count }, pieces));
	}
	return bytes;
}

/**
 * Sends the response of a read, and counts a large one against the memory budget until the client has it. Slow readers are detected only after about
 * half a second, in which their requests could exhaust the memory. `free` is called once the parts of a large response are no longer needed.
 */
export function sendWithinBudget(context: ServiceContext, call: RpcCall, parts: readonly [Uint8Array, ...Uint8Array[]], free?: () => void): void {
	const bytes = parts.reduce((sum, part) => sum + part.length, 0);
	if (bytes > UNCOUNTED_BYTES) {
		const release = (): void => {
			context.changeResponseBytes?.(-bytes);
			free?.();
		};
		if (context.changeResponseBytes?.(bytes) === false || call.isOver) {
			release();
			call.fail(GRPC.resourceExhausted, CODES.too_many_requests.text);
			return;
		}
		call.onSent(release);
	}
	call.succeed(...parts);
}

class LargeRange implements LongRead {
	readonly connection: object;
	readonly remoteAddress: string;
	readonly #context: RangeContext;
	readonly #operation: RangeOperation;
	readonly #call: RpcCall;
	readonly #identity: Identity;
	#range: PagedRange;
	#pieces: Uint8Array[] = [];
	#bytes = 0;
	#restarts = 0;

	/** Reads nothing yet, so a queued range holds no data. */
	constructor(context: RangeContext, operation: RangeOperation, call: RpcCall, identity: Identity) {
		this.connection = call.connection;
		this.remoteAddress = call.remoteAddress;
		this.#context = context;
		this.#operation = operation;
		this.#call = call;
		this.#identity = identity;
		this.#range = new PagedRange(context, operation, identity);
	}

	get isOver(): boolean {
		return this.#call.isOver;
	}

	/** True while this connection is sending another large response, or the client's address has too many large responses in flight. */
	get mustWait(): boolean {
		return this.#call.hasLargeResponse;
	}

	/** Takes over a range whose first page was just read, so that the page is not read again. */
	begin(range: PagedRange, page: Page): void {
		range.pin();
		this.#range = range;
		this.#take(page);
	}

	/** Also frees the pages that were not sent. As garbage, they would take memory that the budget no longer counts. */
	release(): void {
		this.#range.release();
		recyclerOf(this.#pieces)();
		this.#pieces = [];
		this.#bytes = 0;
	}

	page(): boolean {
		const hasMore = !this.#call.isOver && this.#read();
		if (!hasMore) {
			this.release();
		}
		return hasMore;
	}

	#read(): boolean {
		const page = this.#range.page(this.#bytes);
		if (typeof page === 'number') {
			return this.#maybeRestart(page);
		}
		this.#take(page);
		if (this.#bytes > RESPONSE_BYTES_MAX) {
			this.#call.fail(GRPC.resourceExhausted, `grpc: trying to send message larger than max (${this.#bytes} vs. ${RESPONSE_BYTES_MAX})`);
			return false;
		}
		if (!page.isLast) {
			this.#range.pin();
			return true;
		}
		const tail = encodeRangeTail(this.#range);
		// The tail is empty if `count` and `more` are both zero, because protobuf omits zero values.
		if (tail.length > 0) {
			this.#push(tail);
		}
		const pieces = this.#pieces;
		this.#pieces = [];
		this.#call.onSent(recyclerOf(pieces));
		this.#call.succeedInChunks(pieces);
		return false;
	}

	/** Restarts the read after a compaction, unless the client requested a specific revision. Returns false if it failed the call instead. */
	#maybeRestart(code: number): boolean {
		if (code !== CODES.compacted.code || this.#operation.revision > 0 || this.#restarts === RANGE_RESTARTS_MAX) {
			failWithCode(this.#call, code);
			return false;
		}
		this.#restarts++;
		this.release();
		this.#range = new PagedRange(this.#context, this.#operation, this.#identity);
		return true;
	}

	#take(page: Page): void {
		if (this.#pieces.length === 0) {
			this.#push(encodeRangeHead(headerAt(this.#context, this.#range.revision)));
		}
		for (const piece of page.pieces) {
			this.#push(piece);
		}
	}

	#push(piece: Uint8Array): void {
		this.#pieces.push(piece);
		this.#bytes += piece.length;
	}
}
