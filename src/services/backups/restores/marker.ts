/**
 * restored.json marks a data directory that `quorate import` created, and describes the restored state. The import does not record the restore at the
 * backup target, because the imported data may never go into service. The restore is recorded there once the restored cluster is running
 * (records.ts).
 *
 * forced.json is the same kind of marker for a member that was made the only member of its cluster, which abandons the writes that only the other
 * members had. It is a separate file, because the directory may also come from an import that is not recorded yet.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMissing, replaceFile } from '../../../storage/fs/durable-files.ts';
import type { RestorePoint } from './lineage.ts';

export interface RestoreMarker extends RestorePoint {
	/** Unix milliseconds. */
	readonly importedAt: number;
}

const IMPORT_MARKER = 'restored.json';
export const FORCED_MARKER = 'forced.json';

type MarkerFile = typeof IMPORT_MARKER | typeof FORCED_MARKER;

export function writeRestoreMarker(dataDirectory: string, { revision, stateAt, source = '' }: RestorePoint, file: MarkerFile = IMPORT_MARKER): void {
	const marker: RestoreMarker = { importedAt: Date.now(), revision, stateAt, source };
	replaceFile(join(dataDirectory, file), Buffer.from(`${JSON.stringify(marker, null, '\t')}\n`));
}

/** Returns null if the file is missing or corrupt. A corrupt file must not prevent startup, because the other members have their own copies. */
export function readRestoreMarker(dataDirectory: string, file: MarkerFile = IMPORT_MARKER): RestoreMarker | null {
	try {
		const { importedAt, revision, stateAt, source = '' } = { ...JSON.parse(readFileSync(join(dataDirectory, file), 'utf8')) } as RestoreMarker;
		const isValid = [importedAt, revision, stateAt ?? 0].every((number) => Number.isSafeInteger(number) && number >= 0);
		return isValid ? { importedAt, revision, stateAt: stateAt ?? null, source } : null;
	} catch (error) {
		if (isMissing(error) || error instanceof SyntaxError) {
			return null;
		}
		throw error;
	}
}
