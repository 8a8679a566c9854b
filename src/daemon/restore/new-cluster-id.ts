/** Warns if an import has given the cluster a new ID, because `latest` is refused in a target that has the backups of several clusters. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeIdentity, IDENTITY_FILE } from '../../storage/data-dir/member-identity.ts';
import { writeLine } from '../fatal-exit.ts';

/** `original` is the ID of the cluster that wrote to the backup target. */
export function warnOfNewClusterId(dataDirectory: string, original: string): void {
	const file = join(dataDirectory, IDENTITY_FILE);
	const { clusterId } = decodeIdentity(readFileSync(file), file);
	if (clusterId !== original) {
		const effect = `If it uses the same backup target as cluster ${original}, you must select backups by name instead of latest`;
		writeLine(`quorate: warning: the restored cluster has the new ID ${clusterId}. ${effect}`);
	}
}
