/**
 * The heartbeat file of a branch at the backup target. The members use it to agree on one archiver, the member that uploads the Raft log. The archiver
 * periodically rewrites the file with its progress. Two simultaneous archivers are wasteful but safe, because both see the same committed entries.
 */
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import type { Index } from '../../../base/brand.ts';
import { parseObject } from '../../../base/json.ts';
import { readBounded } from '../../../net/http1/client.ts';
import { decodeCommand } from '../../../protocol/command.ts';
import type { Position } from '../../../state/history/marks.ts';
import type { V2Defaults } from '../../../storage/data-dir/v2-default.ts';
import { encodeEntry } from '../../../storage/wal/layout.ts';
import type { LogColumns } from '../../../storage/wal/log-store.ts';
import { heartbeatName, type Milliseconds } from '../archive-names.ts';
import type { BackupTarget } from '../target.ts';
import { noneIfMissing } from '../targets/error.ts';
import type { Coverage } from './catalog.ts';

/** A log entry that distinguishes this cluster's log from any other. It is unique because it contains the random boot ID of its proposer. */
export interface LogProof {
	readonly index: Index;
	/** SHA-256 of the entry, in hex. */
	readonly digest: string;
}

export interface ArchivedChain {
	readonly name: string;
	/** `baseAt` is the time of the newest base snapshot. `bytesSinceBase` is the size of the entries archived after that snapshot. */
	readonly baseAt: Milliseconds;
	readonly bytesSinceBase: number;
}

export interface ArchiverRecord {
	readonly format: 1;
	/** IDs in hex. */
	readonly cluster: string;
	readonly member: string;
	/** The random ID that the archiver's process chose at startup. */
	readonly boot: number;
	/** Incremented with each heartbeat. */
	readonly beat: number;
	/** The current chain (a base snapshot and the entries archived after it), or null until the first base snapshot is stored. */
	readonly chain: ArchivedChain | null;
	/** Index of the last archived entry. */
	readonly last: Index;
	/** The newest LogProof at or before `last`, or null. A member whose log has that entry can continue the chain. */
	readonly proof: LogProof | null;
	/** All writes before this time are archived. */
	readonly covered: Milliseconds;
	/** The chain's time when the heartbeat was written. Absent if an older version wrote it. */
	readonly time?: Milliseconds;
	/** The archiver's applied state, or the later one of a member that has stopped. Absent if 0.10.0 or earlier wrote the heartbeat, and so is `v2`. */
	readonly position?: Position;
	/** The archiver's settings, which are not part of its store. */
	readonly v2?: V2Defaults;
}

const BYTES_MAX = 4_096;

/** Returns null if the file is missing or has an unsupported format. */
export async function readArchiverRecord(target: BackupTarget, branch: string): Promise<ArchiverRecord | null> {
	const bytes = await readBounded(target.get(heartbeatName(branch)), { bytesMax: BYTES_MAX, truncates: true }).catch(noneIfMissing);
	const record = parseObject(bytes?.toString() ?? '') as ArchiverRecord | null;
	return record?.format === 1 ? record : null;
}

export function coverageOf(record: ArchiverRecord | null): Coverage | null {
	return record === null || record.chain === null
		? null
		: { chain: record.chain.name, until: record.covered, isOlderVersion: record.time === undefined };
}

export async function writeArchiverRecord(target: BackupTarget, branch: string, record: ArchiverRecord): Promise<void> {
	await target.put(heartbeatName(branch), [Buffer.from(`${JSON.stringify(record)}\n`)]);
}

/** Returns a LogProof for the newest entry that contains a boot ID, or null if no entry does. */
export function proofIn({ first, terms, kinds, payloads }: LogColumns): LogProof | null {
	for (let i = payloads.length - 1; i >= 0; i--) {
		const payload = payloads[i] as Uint8Array;
		if ((decodeCommand(payload)?.origin.boot ?? 0) !== 0) {
			const index = (first + i) as Index;
			const entry = encodeEntry(index, { term: terms[i], kind: kinds[i], payload } as Parameters<typeof encodeEntry>[1], crc32);
			return { index, digest: createHash('sha256').update(entry).digest('hex') };
		}
	}
	return null;
}
