/** Reads the log archiver's heartbeat file, which shows when a cluster last wrote to the target. pitr/archiver-record.ts has its other fields. */
import { parseObject } from '../../base/json.ts';
import { readBounded } from '../../net/http1/client.ts';
import { ARCHIVER_RECORD_NAME, type Milliseconds } from './archive-names.ts';
import type { BackupTarget } from './target.ts';
import { noneIfMissing } from './targets/error.ts';

export interface ArchiveHeartbeat {
	readonly format: 1;
	/** The cluster's ID in hex. */
	readonly cluster: string;
	/** All writes before this time are archived. */
	readonly covered: Milliseconds;
}

const BYTES_MAX = 4_096;

/** Returns null if the file is missing or has an unsupported format. */
export async function readArchiveHeartbeat(target: BackupTarget): Promise<ArchiveHeartbeat | null> {
	const bytes = await readBounded(target.get(ARCHIVER_RECORD_NAME), { bytesMax: BYTES_MAX, truncates: true }).catch(noneIfMissing);
	const record = parseObject(bytes?.toString() ?? '') as ArchiveHeartbeat | null;
	return record?.format === 1 ? record : null;
}
