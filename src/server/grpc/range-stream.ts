/**
 * KV.RangeStream (etcd 3.7): streams a range in chunks, with backpressure. Results are in key order by default. As in Range, a request with a sort
 * target but no sort order is sorted by that target. A sorted range is read in full before its first chunk is sent. Only the last chunk has the
 * header, `more` and `count`. As in etcd, the stream fails if its revision is compacted before the last chunk.
 */

import { CODES, codeRow, GRPC } from '../../base/error-codes.ts';
import { decodeRange } from '../../protocol/etcdpb/kv-codec.ts';
import { encodeRangeStreamResponse } from '../../protocol/etcdpb/kv-responses.ts';
import { checkRange } from '../../protocol/etcdpb/validate-kv.ts';
import type { PoolAccount } from '../../protocol/interfaces/memory-pool.ts';
import type { RpcStream } from '../../protocol/interfaces/rpc-engine.ts';
import { type RangeOperation, SORT_ORDER, SORT_TARGET } from '../../state/mvcc/operations.ts';
import { hasFilter } from '../../state/mvcc/range-reader.ts';
import type { Caller, ServedStream, SingleRequestEvents } from '../auth/served-methods.ts';
import type { LongRead } from '../fairness/long-reads.ts';
import { PagedRange } from './paged-range.ts';
import { headerAt, UNREADABLE_MESSAGE } from './service-context.ts';
import type { SortOwner } from './sort-memory.ts';
import type { RangeContext } from './streamed-response.ts';
import { awaitSerializable } from './visibility.ts';

export function rangeStreamMethod(context: RangeContext): ServedStream {
	return { shape: 'stream', open: (stream, caller) => new RangeStreamCall(context, stream, caller) };
}

class RangeStreamCall implements SingleRequestEvents, LongRead, SortOwner {
	readonly connection: object;
	readonly remoteAddress: string;
	readonly #context: RangeContext;
	readonly #stream: RpcStream;
	readonly #caller: Caller;
	/** Holds the memory of a sort. */
	readonly #account: PoolAccount;
	/** Null until the request has arrived and reading can begin. */
	#range: PagedRange | null = null;
	/** False while the stream is under backpressure. */
	#isWritable = true;
	#isOver = false;

	constructor(context: RangeContext, stream: RpcStream, caller: Caller) {
		this.#context = context;
		this.#stream = stream;
		this.connection = stream.connection;
		this.remoteAddress = stream.remoteAddress;
		this.#caller = caller;
		this.#account = context.sorts.pool.open(this);
	}

	get isOver(): boolean {
		return this.#isOver;
	}

	message(bytes: Uint8Array): void {
		const operation = decodeRange(bytes);
		if (operation === null) {
			this.#end(GRPC.internal, UNREADABLE_MESSAGE);
			return;
		}
		const code = checkRange(operation);
		const unsupported = findUnsupported(operation);
		if (code !== CODES.ok.code) {
			this.#fail(code);
		} else if (unsupported !== null) {
			this.#end(GRPC.unimplemented, unsupported);
		} else {
			const { worker } = this.#context;
			const ready = (refusal: number): void => (refusal === CODES.ok.code ? this.#begin(operation) : this.#fail(refusal));
			if (operation.serializable) {
				awaitSerializable(worker, ready);
			} else {
				worker.awaitLinearizable(ready);
			}
		}
	}

	drained(): void {
		if (!this.#isWritable) {
			this.#isWritable = true;
			this.resume();
		}
	}

	canceled(): void {
		this.#isOver = true;
		this.#range = null;
		this.#account.close();
	}

	evict(): void {
		this.#fail(CODES.stream_evicted.code);
	}

	page(): boolean {
		const range = this.#range;
		if (this.#isOver || range === null) {
			return false;
		}
		const page = range.page();
		if (typeof page === 'number') {
			this.#fail(page);
			return false;
		}
		// A sort no longer grows once it has returned rows, so a stream that must start again has sent nothing.
		const memory = page.isLast ? 'held' : this.#context.sorts.grow(this, this.#account, range.heldBytes);
		if (memory === 'too_large') {
			this.#fail(CODES.over_memory_budget.code);
		} else if (memory === 'waiting') {
			range.rewind();
		} else if (page.isLast) {
			const { revision, count, more } = range;
			const result = { kind: 'range', revision, kvs: [], more, count } as const;
			this.#stream.send(encodeRangeStreamResponse(page.pieces, { header: headerAt(this.#context, revision), result }));
			this.#end(CODES.ok.grpc, '');
		} else if (page.pieces.length > 0) {
			this.#isWritable = this.#stream.send(encodeRangeStreamResponse(page.pieces, null));
			if (this.#account.bytes > 0) {
				this.#account.awaitClient();
			}
		}
		page.recycle();
		return memory === 'held' && !this.#isOver && this.#isWritable;
	}

	#begin(operation: RangeOperation): void {
		const identity = this.#caller.identify();
		if (typeof identity === 'number') {
			this.#fail(identity);
		} else if (!this.#isOver) {
			this.#range = new PagedRange(this.#context, operation, identity);
			this.resume();
		}
	}

	resume(): void {
		if (!this.#isOver && !this.#context.longReads.add(this)) {
			this.#fail(CODES.too_many_requests.code);
		}
	}

	#fail(code: number): void {
		const { grpc, text } = codeRow(code) ?? CODES.timeout;
		this.#end(grpc, text);
	}

	#end(status: number, message: string): void {
		if (!this.#isOver) {
			this.#isOver = true;
			this.#range = null;
			this.#account.close();
			this.#stream.end(status, message);
		}
	}
}

/** Returns etcd's error message if the request uses an unsupported option, or null. These messages have no "etcdserver:" prefix. */
function findUnsupported(operation: RangeOperation): string | null {
	const { sortOrder, sortTarget } = operation;
	if (sortOrder !== SORT_ORDER.none && !(sortOrder === SORT_ORDER.ascend && sortTarget === SORT_TARGET.key)) {
		return 'RangeStream does not support custom sort orders';
	}
	return hasFilter(operation) ? 'RangeStream does not support revision filters' : null;
}
