/** Builds etcd's `member` directory without etcd: a WAL of given entries and a bbolt database. Some states are easier to build than to provoke. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { concatBytes } from '../../../src/base/bytes.ts';
import { crc32c } from '../../../src/base/crc32c.ts';
import { varint64Size, writeVarint64 } from '../../../src/base/varint.ts';
import { encodeKeyValue } from '../../../src/state/mvcc/stored-key-value.ts';
import { encodeRevision, encodeUint64 } from '../../../src/storage/etcd/bbolt/etcd-schema.ts';
import { WAL_RECORD } from '../../../src/storage/etcd/wal/wal-records.ts';
import { type Buckets, writeBbolt } from './bbolt-memory.ts';

export const ETCD_MEMBER = 0x8211f1d0f64f3269n;
export const ETCD_CLUSTER = 0xef37ad9dc622a7c4n;
const SECTOR_BYTES = 512;
const encoder = new TextEncoder();

type Value = bigint | number | string | Uint8Array;

/** Encodes a protobuf message. Numbers become varints, and all other values become length-delimited fields. */
export function message(...fields: readonly (readonly [number: number, value: Value])[]): Uint8Array {
	return concatBytes(
		fields.flatMap(([number, value]) => {
			if (typeof value === 'bigint' || typeof value === 'number') {
				return [varint(BigInt(number) << 3n), varint(BigInt(value))];
			}
			const bytes = typeof value === 'string' ? encoder.encode(value) : value;
			return [varint((BigInt(number) << 3n) | 2n), varint(BigInt(bytes.length)), bytes];
		}),
	);
}

export interface TestEntry {
	readonly index: number;
	readonly term: number;
	readonly type?: number;
	readonly data: Uint8Array;
}

export function walEntry({ index, term, type = 0, data }: TestEntry): WalRow {
	return [WAL_RECORD.entry, message([1, type], [2, term], [3, index], [4, data])];
}

export type WalRow = readonly [type: number, data: Uint8Array];

/** Encodes one WAL file, with zero padding after its records. `previousCrc` is the final checksum of the previous file. */
export function walFile(rows: readonly WalRow[], previousCrc = 0): Buffer {
	let chain = previousCrc;
	const head = frame(message([1, WAL_RECORD.crc], [2, previousCrc]));
	const records = rows.map(([type, data]) => {
		chain = crc32c(data, chain);
		return frame(message([1, type], [2, chain], [3, data]));
	});
	return Buffer.concat([head, ...records, Buffer.alloc(4 * SECTOR_BYTES)]);
}

/** The records that etcd writes at the first start of a single-member cluster, up to the entry that adds the member. */
export const FIRST_ROWS: readonly WalRow[] = [
	[WAL_RECORD.metadata, message([1, ETCD_MEMBER], [2, ETCD_CLUSTER])],
	walEntry({ index: 1, term: 1, type: 1, data: message([2, 0], [3, ETCD_MEMBER], [4, '{"peerURLs":["http://127.0.0.1:2380"],"name":"m1"}']) }),
	[WAL_RECORD.state, message([1, 1], [2, ETCD_MEMBER], [3, 1])],
];

export interface EtcdFolderOptions {
	/** The records that follow FIRST_ROWS. */
	readonly rows: readonly WalRow[];
	/** The consistent index of the database. */
	readonly index: number;
	readonly keys: readonly string[];
	/** Additional database records, by bucket and key. */
	readonly records?: Readonly<Record<string, Readonly<Record<string, string | Uint8Array>>>>;
}

/** Writes the directory into `dataDirectory`. The keys get consecutive revisions, starting at 2. */
export function makeEtcdFolder(dataDirectory: string, { rows, index, keys, records: more = {} }: EtcdFolderOptions): void {
	const folder = join(dataDirectory, 'member');
	mkdirSync(join(folder, 'wal'), { recursive: true });
	mkdirSync(join(folder, 'snap'));
	writeFileSync(join(folder, 'wal', `${'0'.repeat(16)}-${'0'.repeat(16)}.wal`), walFile([...FIRST_ROWS, ...rows]));
	const records = keys.map((key, i) => {
		const main = i + 2;
		const kv = { key: encoder.encode(key), createRevision: main, modRevision: main, version: 1, value: encoder.encode('v'), lease: 0n };
		return [encodeRevision({ main, sub: 0, tombstone: false }), encodeKeyValue(kv)] as const;
	});
	const buckets: Buckets = [
		['alarm', []],
		['auth', pairsOf(more['auth'])],
		['cluster', pairsOf(more['cluster'])],
		['key', records],
		['lease', []],
		['members', pairsOf(more['members'])],
		['members_removed', pairsOf(more['members_removed'])],
		['meta', pairsOf({ ...more['meta'], consistent_index: encodeUint64(BigInt(index)) })],
	];
	writeFileSync(join(folder, 'snap', 'db'), writeBbolt(buckets));
}

function pairsOf(records: Readonly<Record<string, string | Uint8Array>> = {}): (readonly [Uint8Array, Uint8Array])[] {
	return Object.entries(records)
		.sort(([a], [b]) => (a < b ? -1 : 1))
		.map(([key, value]) => [encoder.encode(key), typeof value === 'string' ? encoder.encode(value) : value]);
}

function varint(value: bigint): Uint8Array {
	const bytes = new Uint8Array(varint64Size(value));
	writeVarint64(bytes, 0, value);
	return bytes;
}

function frame(record: Uint8Array): Buffer {
	const padding = (8 - (record.length % 8)) % 8;
	const bytes = Buffer.alloc(8 + record.length + padding);
	bytes.writeUInt32LE(record.length, 0);
	bytes.writeUInt8(padding === 0 ? 0 : 0x80 | padding, 7);
	bytes.set(record, 8);
	return bytes;
}
