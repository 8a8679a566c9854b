/** Migrates a running etcd cluster in place. */
import type { Drill } from '../drill.ts';
import { TESTED } from '../site/sandbox.ts';

export async function takeOver({ site, operator }: Drill): Promise<void> {
	await operator.stop(site.members);
	for (const server of site.members) {
		server.program = 'quorate';
		server.release = TESTED;
	}
	await operator.start(site.members);
}
