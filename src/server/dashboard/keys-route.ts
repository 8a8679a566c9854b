/**
 * The key browser's routes: GET /dashboard/keys, /dashboard/totals, /dashboard/search and /dashboard/history. --dashboard-writes adds POST
 * /dashboard/write, which puts or deletes a key only if it is unchanged since it was displayed. Keys and values are base64.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { ReadView } from '../../base/engine.ts';
import { CODES, codeRow } from '../../base/error-codes.ts';
import { parseObject } from '../../base/json.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../protocol/etcdpb/long-id.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { AuthTableCache } from '../../state/auth/auth-table.ts';
import { checkRange } from '../../state/auth/check.ts';
import { ANONYMOUS } from '../../state/auth/identity.ts';
import type { GatedUnary } from '../auth/gate.ts';
import { readBody } from '../http/body.ts';
import { routeCall } from '../http/route-call.ts';
import { type HttpRoute, methodRoute, parametersOf, sendJson, sendText } from '../http/router.ts';
import { type KeyRange, listKeys, rangeOfPrefix, readHistory, searchKeys, totalKeys } from './key-queries.ts';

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

/** Checks the user's permissions in the same read transaction that reads the keys. */
type MayRead = (view: ReadView, key: Uint8Array, rangeEnd: Uint8Array) => boolean;

export function keyRoutes(worker: ApiWorker, options: KeyRouteOptions, txn: GatedUnary): readonly HttpRoute[] {
	const tables = new AuthTableCache();
	const readRoute = (path: string, read: (parameters: URLSearchParams, mayRead: MayRead) => object | null): HttpRoute =>
		methodRoute('GET', path, (request, response, identity = ANONYMOUS) => {
			const mayRead: MayRead = (view, key, rangeEnd) => checkRange(tables.of(view), identity, { key, rangeEnd }) === CODES.ok.code;
			worker.awaitApplied((code) => {
				const found = code === CODES.ok.code ? read(parametersOf(request.url ?? '/'), mayRead) : null;
				if (found !== null) {
					sendJson(response, 200, JSON.stringify(found));
				} else if (code === CODES.ok.code) {
					sendText(response, 403, `${CODES.permission_denied.text}\n`);
				} else {
					sendText(response, 503, `${(codeRow(code) ?? CODES.timeout).text}\n`);
				}
			});
		});
	/** Builds a route that reads the keys under ?prefix=, resuming at ?after=. */
	const prefixRoute = (path: string, read: (view: ReadView, range: KeyRange, query: URLSearchParams) => object): HttpRoute =>
		readRoute(path, (query, mayRead) => {
			const after = query.get('after');
			const prefix = fromBase64(query.get('prefix') ?? '');
			const { key, rangeEnd } = rangeOfPrefix(prefix);
			const range = { prefix, after: after === null ? null : fromBase64(after) };
			return worker.reader.read((view) => (mayRead(view, key, rangeEnd) ? read(view, range, query) : null));
		});
	return [
		prefixRoute('/dashboard/keys', (view, { prefix, after }) => listKeys(view, prefix, after)),
		prefixRoute('/dashboard/totals', (view, { prefix, after }) => totalKeys(view, prefix, after)),
		prefixRoute('/dashboard/search', (view, range, query) => searchKeys(view, { ...range, text: fromBase64(query.get('text') ?? '') })),
		readRoute('/dashboard/history', (query, mayRead) => {
			const key = fromBase64(query.get('key') ?? '');
			return key.length === 0
				? { error: CODES.empty_key.text }
				: worker.reader.read((view) => (mayRead(view, key, EMPTY_BYTES) ? readHistory(view, key) : null));
		}),
		...(options.writes ? [methodRoute('POST', '/dashboard/write', writeHandler(txn, options))] : []),
	];
}

function writeHandler(txn: GatedUnary, { maxRequestBytes }: KeyRouteOptions): HttpRoute['handle'] {
	return (request, response, identity = ANONYMOUS) => {
		readBody(request, maxRequestBytes * BODY_FACTOR, (body) => {
			const write = body === null ? null : parseWrite(body.toString('utf8'));
			if (write === null) {
				sendJson(response, 400, JSON.stringify({ error: 'the write request is malformed or too large' }));
			} else {
				txn(encodeWrite(write), callOf(write, request, response), identity);
			}
		});
	};
}

function callOf({ modRevision }: Write, request: IncomingMessage, response: ServerResponse): RpcCall {
	const failed = (error: string): void => sendJson(response, 409, JSON.stringify({ error }));
	const succeeded = (bytes: Uint8Array): void => {
		if (TxnResponse.decode(bytes).succeeded) {
			sendJson(response, 200, '{}');
		} else if (modRevision === 0) {
			failed('the key already exists: select it to edit it');
		} else {
			failed('the key was modified concurrently: review its current value and try again');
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

function fromBase64(text: string): Uint8Array {
	return new Uint8Array(Buffer.from(text, 'base64'));
}
