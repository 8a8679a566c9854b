/** Restarts one member at a time, with the leader last. */
import type { Drill } from '../drill.ts';
import { page } from '../site/manual.ts';
import type { Server } from '../site/server.ts';

export async function rollingRestart({ site, operator }: Drill, change: (server: Server) => unknown): Promise<void> {
	for (const server of await site.leaderLast()) {
		await server.service.stop();
		await change(server);
		await operator.start([server]);
		await operator.run(page('upgrades.md').inline('endpoint health'));
	}
}
