/** Makes a backup. */
import { readdirSync } from 'node:fs';
import type { Drill } from '../drill.ts';
import { page } from '../site/manual.ts';
import { SANDBOX } from '../site/sandbox.ts';

/** Returns the argument that selects the backup. A restore with other addresses changes the cluster ID, and commands then ask for a name. */
export async function backUpNow({ operator }: Drill): Promise<string> {
	const output = await operator.perform(page('backups.md').inline('backup now'));
	const clusters = readdirSync(`${SANDBOX}/backups/quorate/snapshots`);
	return clusters.length > 1 ? /snapshots\/\S+\.db/.exec(output)[0] : 'latest';
}
