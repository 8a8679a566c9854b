/** Compacts the whole history at intervals in runs with a quota, so that the cluster can always recover from NOSPACE. */
import { Client, type ClientWorld } from './client.ts';
import type { Dice } from './dice.ts';

const CLIENT_NUMBER = -2;

export function beginCompactions(world: ClientWorld, dice: Dice): void {
	const { timeline, plan, requests } = world;
	const client = new Client(CLIENT_NUMBER, world, dice);
	const compact = (): void => {
		if (!world.isQuiet) {
			const member = dice.pick(world.reachable);
			// The read updates `requests.seen`.
			client.send(requests.readAll(), member, () => client.send(requests.compact(requests.seen), member, () => {}));
			timeline.after(plan.quota.compactMicroseconds, compact);
		}
	};
	if (plan.quota.isEnabled) {
		compact();
	}
}
