/**
 * restored.json marks a data directory that `quorate import` created, and describes the restored state. The import does not record the restore at the
 * backup target, because the imported data may never go into service. The restore is recorded there once the restored cluster is running
 * (records.ts).
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMissing, replaceFile } from '../../../storage/fs/durable-files.ts';
import type { RestorePoint } from './lineage.ts';

export interface RestoreMarker extends RestorePoint {
	/** Unix milliseconds. */
	readonly importedAt: number;
}

const FILE = 'restored.json';

export function writeRestoreMarker(dataDirectory: string, { revision, stateAt, source = '' }: RestorePoint): void {
	const marker: RestoreMarker = { importedAt: Date.now(), revision, stateAt, source };
	replaceFile(join(dataDirectory, FILE), Buffer.from(`${JSON.stringify(marker, null, '\t')}\n`));
}

/** Returns null if the file is missing or corrupt. A corrupt file must not prevent startup, because the other members have their own copies. */
export function readRestoreMarker(dataDirectory: string): RestoreMarker | null {
	try {
		const { importedAt, revision, stateAt, source = '' } = { ...JSON.parse(readFileSync(join(dataDirectory, FILE), 'utf8')) } as RestoreMarker;
		const isValid = [importedAt, revision, stateAt ?? 0].every((number) => Number.isSafeInteger(number) && number >= 0);
		return isValid ? { importedAt, revision, stateAt: stateAt ?? null, source } : null;
	} catch (error) {
		if (isMissing(error) || error instanceof SyntaxError) {
			return null;
		}
		throw error;
	}
}
