/** Range reads. Large ranges are paginated at a single revision, so that neither client nor server has to hold a huge message. */
import { Entry } from './entry.ts';
import { CompactedError } from './errors.ts';
import { type Keys, rangeOf } from './keys.ts';
import type { RequestOptions, Requests } from './requests.ts';
import { GRPC, RpcError } from './rpc-error.ts';
import { numberOf, type RangeRequest, type RangeResponse } from './wire.ts';

export interface ReadOptions extends RequestOptions {
	/** Reads the keys as of this revision. Default: the current revision. */
	readonly revision?: number;
	/** Reads from the connected member without consulting the quorum. This is faster, but the result may be stale. */
	readonly serializable?: boolean;
}

export interface ListOptions extends ReadOptions {
	/** The maximum number of entries. Default: no limit. */
	readonly limit?: number;
	/** Omits the values. */
	readonly keysOnly?: boolean;
	/** The field to sort by. Default: `key`. */
	readonly order?: Order;
	readonly descending?: boolean;
}

export type Order = keyof typeof TARGETS;

export interface Listing {
	readonly entries: readonly Entry[];
	/** The total number of matching keys, regardless of `limit`. */
	readonly count: number;
	/** The revision of the read. A watch from the next revision misses no change. */
	readonly revision: number;
}

const TARGETS = { key: 0, version: 1, createRevision: 2, modRevision: 3, value: 4 } as const;
const ASCENDING = 1;
const DESCENDING = 2;
const PAGE_KEYS_FIRST = 1_000;
const PAGE_KEYS_MAX = 50_000;
const PAGE_KEYS_MIN = 10;
/** The target response size. The number of keys per page is adjusted to approach it. */
const PAGE_BYTES = 2 ** 20;
/** A paginated read starts over if its revision is compacted. This limits the number of attempts. */
const ATTEMPTS_MAX = 5;

export async function list(requests: Requests, keys: Keys, options: ListOptions = {}): Promise<Listing> {
	for (let attempt = 1; ; attempt++) {
		try {
			return await listOnce(requests, keys, options);
		} catch (error) {
			if (!(error instanceof CompactedError) || options.revision !== undefined || attempt === ATTEMPTS_MAX) {
				throw error;
			}
		}
	}
}

async function listOnce(requests: Requests, keys: Keys, options: ListOptions): Promise<Listing> {
	const request = requestOf(keys, options);
	const { limit = Number.POSITIVE_INFINITY } = options;
	const isPaged = request.range_end !== undefined && request.sort_order === undefined;
	let page = PAGE_KEYS_FIRST;
	const readPage = (more: Partial<RangeRequest>, left: number): Promise<RangeResponse> => {
		const most = isPaged ? Math.min(left, page) : left;
		return read(requests, { ...request, ...more, ...(most === Number.POSITIVE_INFINITY ? {} : { limit: most }) }, options);
	};
	const first = await readPage({}, limit);
	const revision = options.revision ?? numberOf(first.header?.revision);
	const entries: Entry[] = [];
	for (let response = first; ;) {
		const got = (response.kvs ?? []).map((each) => new Entry(each));
		for (const entry of got) {
			entries.push(entry);
		}
		const last = got.at(-1);
		if (!response.more || !isPaged || last === undefined || entries.length >= limit) {
			return { entries, count: numberOf(first.count), revision };
		}
		page = nextPage(page, got);
		response = await readPage({ key: successor(last.keyBytes), revision }, limit - entries.length);
	}
}

/** Sends one range request. Throws a CompactedError if its revision has been compacted. */
export async function read(requests: Requests, request: RangeRequest, options: RequestOptions): Promise<RangeResponse> {
	try {
		return await requests.repeatable('KV/Range', request, options);
	} catch (error) {
		if (error instanceof RpcError && error.code === GRPC.outOfRange && error.message.includes('compacted')) {
			throw new CompactedError(request.revision ?? 0, 0);
		}
		throw error;
	}
}

export function requestOf(keys: Keys, { revision, serializable, keysOnly, order, descending }: ListOptions): RangeRequest {
	if (order !== undefined && TARGETS[order] === undefined) {
		throw new TypeError(`order must be one of ${Object.keys(TARGETS).join(', ')}, got ${order}`);
	}
	const isSorted = descending === true || (order !== undefined && order !== 'key');
	return {
		...rangeOf(keys),
		...(revision === undefined ? {} : { revision }),
		...(serializable ? { serializable } : {}),
		...(keysOnly ? { keys_only: true } : {}),
		...(isSorted ? { sort_target: TARGETS[order ?? 'key'], sort_order: descending ? DESCENDING : ASCENDING } : {}),
	};
}

function nextPage(page: number, got: readonly Entry[]): number {
	const bytes = got.reduce((sum, { keyBytes, value }) => sum + keyBytes.length + value.length, 0);
	return Math.round(Math.max(PAGE_KEYS_MIN, Math.min(PAGE_KEYS_MAX, page * 4, (got.length * PAGE_BYTES) / (bytes + 1))));
}

/** Returns the smallest key that is greater than `key`. */
function successor(key: Uint8Array): Uint8Array {
	const next = new Uint8Array(key.length + 1);
	next.set(key);
	return next;
}
