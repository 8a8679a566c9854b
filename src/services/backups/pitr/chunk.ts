/** A chunk is one file of the log archive. It holds a line of JSON metadata, the entries as a deflated WAL batch, and a SHA-256 of both. */
import { createHash } from 'node:crypto';
import { crc32, deflateSync, inflateSync } from 'node:zlib';
import { NO_MEMBER, type Term } from '../../../base/brand.ts';
import { FatalError } from '../../../base/exit-codes.ts';
import type { LogBatch, LogColumns } from '../../../storage/wal/log-store.ts';
import { batchBytesMax, decodeSteps, writeBatch } from '../../../storage/wal/segments/steps.ts';
import type { Milliseconds } from '../archive-names.ts';
import type { TimeMark } from './time-marks.ts';

export interface Chunk {
	readonly entries: LogColumns;
	/** The times at which the archiving member first saw the entries, in index order. The last element covers the last entry. */
	readonly times: readonly TimeMark[];
}

interface Head {
	readonly format: number;
	readonly times: readonly (readonly [index: number, time: Milliseconds])[];
}

const FORMAT = 1;
const DIGEST_BYTES = 32;
const NEW_LINE = 0x0a;
/** The fastest compression level. Higher levels save little space and would delay the archive thread's other work. */
const LEVEL = 1;

export function encodeChunk({ entries, times }: Chunk): Buffer {
	const head: Head = { format: FORMAT, times: times.map(({ index, time }) => [index, time]) };
	const batch: LogBatch = {
		resetTo: null,
		truncateFrom: null,
		entries,
		hardState: { term: entries.terms.at(-1) ?? (0 as Term), vote: NO_MEMBER, commit: entries.first },
		mark: null,
	};
	const cursor = { bytes: new Uint8Array(batchBytesMax(batch)), at: 0 };
	writeBatch(cursor, batch, crc32);
	const content = Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), deflateSync(cursor.bytes.subarray(0, cursor.at), { level: LEVEL })]);
	return Buffer.concat([content, digestOf(content)]);
}

/** `name` is used only in error messages. */
export function decodeChunk(name: string, bytes: Buffer): Chunk {
	const content = bytes.subarray(0, Math.max(0, bytes.length - DIGEST_BYTES));
	if (!digestOf(content).equals(bytes.subarray(content.length))) {
		throw new FatalError('snapshot_unusable', `${name}: SHA-256 mismatch: the file is corrupt or truncated`);
	}
	const lineEnd = content.indexOf(NEW_LINE);
	const head = JSON.parse(content.toString('utf8', 0, lineEnd)) as Head;
	if (head.format !== FORMAT) {
		throw new FatalError('snapshot_unusable', `${name}: unsupported format ${head.format}, this version supports only format ${FORMAT}`);
	}
	const [step] = decodeSteps(inflateSync(content.subarray(lineEnd + 1))) ?? [];
	if (step?.kind !== 'batch') {
		throw new FatalError('snapshot_unusable', `${name}: the file contains no log entries`);
	}
	return { entries: step.batch.entries, times: head.times.map(([index, time]) => ({ index, time })) };
}

function digestOf(bytes: Uint8Array): Buffer {
	return createHash('sha256').update(bytes).digest();
}
