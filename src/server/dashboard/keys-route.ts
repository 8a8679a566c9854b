/**
 * The key browser's routes for the v3 keyspace: GET /dashboard/access, keys, totals, history and lease. --dashboard-writes adds POST /dashboard/write,
 * which puts or deletes a key only if it is unchanged since it was displayed. Keys and values are base64.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ReadView } from '../../base/engine.ts';
import { CODES, codeRow } from '../../base/error-codes.ts';
import { parseObject } from '../../base/json.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../protocol/etcdpb/long-id.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { KeyAccess, KeyHistory, LeaseTtl } from '../../protocol/interfaces/key-browser.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { AuthTableCache } from '../../state/auth/auth-table.ts';
import { ANONYMOUS } from '../../state/auth/identity.ts';
import { currentRevision } from '../../state/mvcc/store-state.ts';
import { isRefusal } from '../../status/write-refusal.ts';
import type { GatedUnary } from '../auth/gate.ts';
import { readBody } from '../http/body.ts';
import { routeCall } from '../http/route-call.ts';
import { type HttpRoute, methodRoute, parametersOf, sendJson, sendText } from '../http/router.ts';
import { UserAccess } from './key-access.ts';
import { branchingPrefix, type Counting, countingWith, leaseOf, listKeys, readVersions, totalOf } from './key-queries.ts';
import { fromBase64, parseListRequest, sendResult, toBase64 } from './key-requests.ts';
import type { SpaceWorker } from './space-route.ts';

const { TxnRequest, TxnResponse, Compare } = etcdserverpb;

export interface KeyRouteOptions {
	readonly writes: boolean;
	readonly maxRequestBytes: number;
}

/** A write from the dashboard. A null `value` deletes the key, and a `modRevision` of 0 requires that the key does not exist. */
interface Write {
	readonly key: Uint8Array;
	readonly value: Uint8Array | null;
	readonly modRevision: number;
}

/** The body may be this many times `maxRequestBytes`, to allow for the overhead of base64 and JSON. */
const BODY_FACTOR = 2;

/** A folder with more keys than this is looked up in the store's counters, which cost a message to the store actor. */
const SMALL_FOLDER_KEYS = 1_000;
/** The scan of a folder without a counter stops after this many keys. */
const LARGE_FOLDER_KEYS = 20_000;

type KeysWorker = ApiWorker & SpaceWorker;

/** A read request. Permissions are checked in the same read transaction that reads the keys. */
interface Exchange {
	readonly worker: KeysWorker;
	readonly query: URLSearchParams;
	readonly response: ServerResponse;
	readonly accessIn: (view: ReadView) => UserAccess;
}

export function keyRoutes(worker: KeysWorker, options: KeyRouteOptions, txn: GatedUnary): readonly HttpRoute[] {
	const tables = new AuthTableCache();
	const readRoute = (path: string, serve: (exchange: Exchange) => void): HttpRoute =>
		methodRoute('GET', path, (request, response, identity = ANONYMOUS) => {
			worker.awaitApplied((code) => {
				if (code === CODES.ok.code) {
					serve({ worker, query: parametersOf(request.url ?? '/'), response, accessIn: (view) => new UserAccess(tables.of(view), identity) });
				} else {
					sendUnavailable(response, code);
				}
			});
		});
	return [
		readRoute('/dashboard/access', serveAccess),
		readRoute('/dashboard/keys', serveKeys),
		readRoute('/dashboard/totals', serveTotals),
		readRoute('/dashboard/history', serveHistory),
		readRoute('/dashboard/lease', serveLease),
		...(options.writes ? [methodRoute('POST', '/dashboard/write', writeHandler(txn, options))] : []),
	];
}

function serveAccess({ worker, response, accessIn }: Exchange): void {
	const found = worker.reader.read((view): KeyAccess => {
		const access = accessIn(view);
		const first = access.firstListable();
		return { readable: access.readable(), start: first === null ? null : toBase64(branchingPrefix(view, first)) };
	});
	sendResult(response, found);
}

function serveKeys(exchange: Exchange): void {
	const request = parseListRequest(exchange.query);
	serveCounted(exchange, request.prefix, (view, counting) => {
		const { rows, next } = listKeys(view, request, counting);
		// With the counters, a listing that the scans of its folders have cut short gets further.
		const isWhole = rows.every((row) => row.kind === 'key' || (row.total?.isWhole === true && next === null));
		return { isWhole, body: { rows, next, mayWrite: exchange.accessIn(view).mayWriteUnder(request.prefix) } };
	});
}

function serveTotals(exchange: Exchange): void {
	const { prefix } = parseListRequest(exchange.query);
	serveCounted(exchange, prefix, (view, counting) => {
		const { total } = totalOf(view, prefix, counting);
		return { isWhole: total.isWhole, body: total };
	});
}

/** Serves a read that counts keys under `prefix`. If a short scan leaves a count incomplete, the read is repeated with the store's counters. */
function serveCounted(
	{ worker, response, accessIn }: Exchange,
	prefix: Uint8Array,
	read: (view: ReadView, counting: Counting) => { readonly isWhole: boolean; readonly body: object },
): void {
	const attempt = (counting: Counting) =>
		worker.reader.read((view) => (accessIn(view).mayList(prefix) ? { ...read(view, counting), revision: currentRevision(view) } : null));
	const first = attempt(countingWith([], SMALL_FOLDER_KEYS));
	if (first === null || first.isWhole) {
		sendResult(response, first && { ...first.body, revision: first.revision, isProvisional: false });
		return;
	}
	worker.fetchSpaceUsage((space) => {
		if (space === null) {
			sendUnavailable(response, CODES.timeout.code);
			return;
		}
		const second = attempt(countingWith(space.isWhole ? space.folders : [], LARGE_FOLDER_KEYS));
		const isProvisional = second?.isWhole === false && !space.isWhole;
		sendResult(response, second && { ...second.body, revision: Math.min(second.revision, space.revision), isProvisional });
	});
}

function serveHistory(exchange: Exchange): void {
	const history = readKey(exchange, (view, key): KeyHistory => {
		const mayWrite = exchange.accessIn(view).mayWrite(key);
		return { ...readVersions(view, key), revision: currentRevision(view), isProvisional: false, mayWrite, ttlMs: null };
	});
	if (history !== null) {
		sendResult(exchange.response, history);
	}
}

/** The TTL has a route of its own, because only the leader knows it, and renewals cause no watch event. */
function serveLease(exchange: Exchange): void {
	const { worker, response } = exchange;
	const lease = readKey(exchange, leaseOf);
	if (lease !== null) {
		worker.requestLease(lease, false, (code, remaining, grantedSeconds) => {
			if (code === CODES.ok.code) {
				sendResult(response, { remainingSeconds: Math.max(0, remaining), grantedSeconds } satisfies LeaseTtl);
			} else {
				sendUnavailable(response, code);
			}
		});
	}
}

/** Reads the key that ?key= names. Returns null after it has sent an error. */
function readKey<T>({ worker, query, response, accessIn }: Exchange, read: (view: ReadView, key: Uint8Array) => T): T | null {
	const key = fromBase64(query.get('key') ?? '');
	if (key.length === 0) {
		sendResult(response, { error: CODES.empty_key.text });
		return null;
	}
	const found = worker.reader.read((view) => (accessIn(view).mayRead(key) ? read(view, key) : null));
	if (found === null) {
		sendResult(response, null);
	}
	return found;
}

function sendUnavailable(response: ServerResponse, code: number): void {
	sendText(response, 503, `${(codeRow(code) ?? CODES.timeout).text}\n`);
}

function writeHandler(txn: GatedUnary, { maxRequestBytes }: KeyRouteOptions): HttpRoute['handle'] {
	return (request, response, identity = ANONYMOUS) => {
		readBody(request, maxRequestBytes * BODY_FACTOR, (body) => {
			const write = body === null ? null : parseWrite(body.toString('utf8'));
			if (write === null) {
				sendJson(response, 400, JSON.stringify({ error: 'the write request is malformed or too large' }));
			} else {
				txn(encodeWrite(write), callOf(request, response), identity);
			}
		});
	};
}

function callOf(request: IncomingMessage, response: ServerResponse): RpcCall {
	const failed = (error: string): void => sendJson(response, isRefusal(error) ? 409 : 504, JSON.stringify({ error }));
	const succeeded = (bytes: Uint8Array): void => {
		const { succeeded: isUnchanged, header } = TxnResponse.decode(bytes);
		if (isUnchanged) {
			sendJson(response, 200, JSON.stringify({ revision: Number(header?.revision ?? 0) }));
		} else {
			sendJson(response, 409, JSON.stringify({ error: 'the key does not have the expected revision', isConflict: true }));
		}
	};
	return routeCall(request, { succeeded, failed });
}

function encodeWrite({ key, value, modRevision }: Write): Uint8Array {
	const compare: etcdserverpb.Compare.$Properties = {
		key,
		result: Compare.CompareResult.EQUAL,
		target: Compare.CompareTarget.MOD,
		mod_revision: longFromNumber(modRevision),
	};
	// An update keeps the key's lease.
	const operation: etcdserverpb.RequestOp.$Properties =
		value === null ? { request_delete_range: { key } } : { request_put: { key, value, ignore_lease: modRevision > 0 } };
	return TxnRequest.encode({ compare: [compare], success: [operation] }).finish();
}

function parseWrite(body: string): Write | null {
	const { key, value, modRevision } = parseObject(body) ?? {};
	const isValid = typeof key === 'string' && key !== '' && (value === null || typeof value === 'string');
	if (!isValid || !Number.isSafeInteger(modRevision) || Number(modRevision) < 0) {
		return null;
	}
	return { key: fromBase64(key), value: value === null ? null : fromBase64(value), modRevision: Number(modRevision) };
}
