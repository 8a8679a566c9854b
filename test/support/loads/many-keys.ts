/**
 * Quickly fills a store with many keys and versions, using concurrent txns of 100 puts. Each value names its key and version, so that tests can
 * verify the content.
 */
import assert from 'node:assert/strict';
import { GrpcClient, type Method } from '../clients/grpc-client.ts';

export interface ManyKeys {
	readonly keys: number;
	readonly versions: number;
	readonly valueBytes: number;
}

const TXN_PUTS = 100;
const TXNS_IN_FLIGHT = 8;
const DEADLINE_MS = 60_000;
const KEY_DIGITS = 9;
const PREFIX = 'many/';
/** The range that contains all of these keys. */
export const MANY_KEYS_RANGE = { from: PREFIX, end: 'many0' } as const;

export function manyKey(at: number): string {
	return `${PREFIX}${String(at).padStart(KEY_DIGITS, '0')}`;
}

/** Returns the prefix of the value that this version of the key has. */
export function manyValueHead(at: number, version: number): string {
	return `${manyKey(at)} ${version} `;
}

const identity = (bytes: Uint8Array): Uint8Array => bytes;
const TXN: Method<Uint8Array, Uint8Array> = { path: '/etcdserverpb.KV/Txn', encode: identity, decode: identity };

/** `progress` is called after each txn with the number of completed puts. */
export async function fillManyKeys(endpoint: string, many: ManyKeys, progress: (puts: number) => void = () => {}): Promise<void> {
	assert.equal(many.keys % TXN_PUTS, 0, 'the number of keys must be a multiple of 100');
	const txns = (many.keys / TXN_PUTS) * many.versions;
	let next = 0;
	let done = 0;
	const worker = async (): Promise<void> => {
		const client = new GrpcClient(endpoint);
		try {
			for (let txn = next++; txn < txns; txn = next++) {
				// Write one version of all keys before the next version, so that concurrent txns do not touch the same keys.
				await client.call(TXN, encodeTxn(many, (txn * TXN_PUTS) % many.keys, 1 + Math.floor((txn * TXN_PUTS) / many.keys)), DEADLINE_MS);
				done += TXN_PUTS;
				progress(done);
			}
		} finally {
			client.close();
		}
	};
	await Promise.all(Array.from({ length: Math.min(TXNS_IN_FLIGHT, many.keys / TXN_PUTS) }, worker));
}

/** Encodes TxnRequest.success (2) > RequestOp.request_put (2) > key (1) and value (2) by hand, so that the client's CPU is not the bottleneck. */
function encodeTxn({ valueBytes }: ManyKeys, first: number, version: number): Uint8Array {
	const keyBytes = PREFIX.length + KEY_DIGITS;
	const put = 2 + keyBytes + 1 + varintSize(valueBytes) + valueBytes;
	const op = 1 + varintSize(put) + put;
	const bytes = Buffer.alloc(TXN_PUTS * (1 + varintSize(op) + op));
	let end = 0;
	for (let i = 0; i < TXN_PUTS; i++) {
		bytes[end] = 0x12;
		end = writeVarint(bytes, end + 1, op);
		bytes[end] = 0x12;
		end = writeVarint(bytes, end + 1, put);
		bytes[end] = 0x0a;
		bytes[end + 1] = keyBytes;
		end += 2 + bytes.write(manyKey(first + i), end + 2, 'latin1');
		bytes[end] = 0x12;
		end = writeVarint(bytes, end + 1, valueBytes);
		bytes.fill('.', end, end + valueBytes);
		bytes.write(manyValueHead(first + i, version), end, Math.min(valueBytes, keyBytes + 12), 'latin1');
		end += valueBytes;
	}
	assert.equal(end, bytes.length);
	return bytes;
}

function varintSize(value: number): number {
	return value < 0x80 ? 1 : value < 0x4000 ? 2 : 3;
}

function writeVarint(bytes: Uint8Array, at: number, value: number): number {
	let end = at;
	let remaining = value;
	while (remaining >= 0x80) {
		bytes[end++] = (remaining & 0x7f) | 0x80;
		remaining >>>= 7;
	}
	bytes[end++] = remaining;
	return end;
}
