/**
 * Encodes the checkpoint file, which holds the LMDB meta page, applied index and term of the store's last fsynced state. The file is replaced
 * atomically. It holds two copies of the checkpoint, each with its own CRC, so that it survives one bad sector.
 * Layout of a copy, little endian: magic, format, applied index u64, term u64, zeros up to offset 64, meta page, tree count u32, then each tree's
 * record count u64 and name (length u8), zeros, and a CRC-32 of all preceding bytes. The record counts are used later to detect missing records.
 */
import fs from 'node:fs';
import { crc32 } from 'node:zlib';
import { assert, must } from '../../base/assert.ts';
import { toIndex, toTerm } from '../../base/brand.ts';
import { FatalError, REBUILD } from '../../base/exit-codes.ts';
import type { AppliedPoint } from '../../protocol/interfaces/store-environment.ts';
import { unlessMissing } from '../fs/durable-files.ts';
import { type MetaPage, parseMetaPage } from '../lmdb/meta-page.ts';
import { PAGE_BYTES } from '../lmdb/views.ts';
import type { TreeCount } from '../lmdb/walk.ts';

export interface Checkpoint {
	readonly point: AppliedPoint;
	readonly meta: MetaPage;
	/** The trees' record counts at the checkpoint. Null in format 1, which does not store them. */
	readonly trees: readonly TreeCount[] | null;
}

const MAGIC = 0x504b4351; // 'QCKP'
const FORMAT = 2;
const FORMAT_WITHOUT_TREES = 1;
const META_AT = 64;
const TREES_AT = META_AT + PAGE_BYTES;
/** Two pages, so that the copies never share a sector. */
const COPY_BYTES = 2 * PAGE_BYTES;
const CRC_AT = COPY_BYTES - 4;
const COPIES = 2;

export function encodeCheckpoint(checkpoint: Checkpoint): Buffer {
	const copy = Buffer.alloc(COPY_BYTES);
	copy.writeUInt32LE(MAGIC, 0);
	copy.writeUInt32LE(FORMAT, 4);
	copy.writeBigUInt64LE(BigInt(checkpoint.point.index), 8);
	copy.writeBigUInt64LE(BigInt(checkpoint.point.term), 16);
	checkpoint.meta.bytes.copy(copy, META_AT);
	encodeTrees(copy, must(checkpoint.trees, 'the tree counts of a new checkpoint'));
	copy.writeUInt32LE(crc32(copy.subarray(0, CRC_AT)), CRC_AT);
	return Buffer.concat([copy, copy]);
}

function encodeTrees(copy: Buffer, trees: readonly TreeCount[]): void {
	let at = copy.writeUInt32LE(trees.length, TREES_AT);
	for (const { name, entries } of trees) {
		at = copy.writeBigUInt64LE(BigInt(entries), at);
		at = copy.writeUInt8(name.length, at);
		at += copy.write(name, at, 'latin1');
	}
	assert(at <= CRC_AT, () => `checkpoint overflow: ${trees.length} trees end at offset ${at}`);
}

/** Returns null if the file does not exist. Throws store_damaged if neither copy is intact. */
export function readCheckpoint(file: string): Checkpoint | null {
	const bytes = unlessMissing(() => fs.readFileSync(file));
	if (bytes === null) {
		return null;
	}
	for (let at = 0; at < COPIES * COPY_BYTES; at += COPY_BYTES) {
		const copy = bytes.subarray(at, at + COPY_BYTES);
		if (copy.length === COPY_BYTES && copy.readUInt32LE(CRC_AT) === crc32(copy.subarray(0, CRC_AT))) {
			return decodeCopy(copy, file);
		}
	}
	throw new FatalError('store_damaged', `store: checksum mismatch in both copies in the checkpoint file ${file} (${bytes.length} bytes); ${REBUILD}`);
}

function decodeCopy(copy: Buffer, file: string): Checkpoint {
	const magic = copy.readUInt32LE(0);
	const format = copy.readUInt32LE(4);
	if (magic !== MAGIC || (format !== FORMAT && format !== FORMAT_WITHOUT_TREES)) {
		throw new FatalError('data_dir_unusable', `store: ${file} has unsupported checkpoint format ${format}, this version supports format ${FORMAT}`);
	}
	const point = { index: toIndex(Number(copy.readBigUInt64LE(8))), term: toTerm(Number(copy.readBigUInt64LE(16))) };
	const meta = parseMetaPage(Buffer.from(copy.subarray(META_AT, META_AT + PAGE_BYTES)), file);
	return { point, meta, trees: format === FORMAT ? decodeTrees(copy) : null };
}

/** The caller must have verified the copy's checksum. */
function decodeTrees(copy: Buffer): TreeCount[] {
	const trees: TreeCount[] = [];
	let at = TREES_AT + 4;
	for (let count = copy.readUInt32LE(TREES_AT); count > 0; count--) {
		const nameAt = at + 9;
		const nameEnd = nameAt + copy.readUInt8(at + 8);
		trees.push({ name: copy.toString('latin1', nameAt, nameEnd), entries: Number(copy.readBigUInt64LE(at)) });
		at = nameEnd;
	}
	return trees;
}
