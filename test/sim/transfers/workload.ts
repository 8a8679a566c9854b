/** Runs the clients that transfer large messages, and checks that their calls end and that the memory pools return to zero. */
import type { Dice } from '../dice.ts';
import { MILLISECOND } from '../timeline.ts';
import type { World } from '../world.ts';
import { LargeCalls } from './calls.ts';
import { BulkClient, HealthyClient, type TransferClient } from './clients.ts';

export interface TransferCounts {
	/** These two count the calls that succeeded. */
	healthyCalls: number;
	bulkCalls: number;
	bulkCancels: number;
	/** The polls at which a stream was waiting for the pool. */
	inputWaits: number;
	outputWaits: number;
	evictions: number;
}

export const HEALTHY_ADDRESSES: readonly string[] = ['10.0.0.1', '10.0.0.2'];
const POLL_INTERVAL = 100 * MILLISECOND;

export class Transfers {
	readonly #world: World;
	readonly #clients: TransferClient[] = [];
	readonly #countedEvictions = new WeakMap<object, number>();

	constructor(world: World) {
		this.#world = world;
	}

	begin(dice: Dice): void {
		const world = this.#world;
		const { isEnabled, bulkClients } = world.plan.transfers;
		if (!isEnabled) {
			return;
		}
		const ports = { world, dice, calls: new LargeCalls(world, dice) };
		const healthy = HEALTHY_ADDRESSES.map((address) => new HealthyClient(address, ports));
		this.#clients.push(...healthy, ...Array.from({ length: bulkClients }, (_, i) => new BulkClient(`10.0.1.${i + 1}`, ports)));
		healthy[0]?.load();
		this.#poll(ports.calls);
	}

	/** Describes what is left of the transfers, or returns null. Connections stay open, because closing them could hide a leak. */
	unfinished(): string | null {
		const busy = this.#clients.find(({ openCalls }) => openCalls > 0);
		if (busy !== undefined) {
			return `${busy.openCalls} calls of ${busy.address} have not ended`;
		}
		const used = this.#pools().find(({ pool }) => pool.usedBytes !== 0 || pool.waiters !== 0);
		return used === undefined
			? null
			: `the ${used.pool.name} pool of member ${used.slot} has ${used.pool.usedBytes} bytes in use and ${used.pool.waiters} waiters`;
	}

	#pools() {
		return this.#world.members.flatMap(({ slot, process }) => (process?.pools ?? []).map((pool) => ({ slot, pool })));
	}

	#poll(calls: LargeCalls): void {
		const { counts, timeline } = this.#world;
		for (const client of this.#clients) {
			client.checkConnection();
			if (calls.isLoaded) {
				client.poll();
			}
		}
		for (const { slot, pool } of this.#pools()) {
			if (pool.waiters > 0) {
				counts.transfers[`${pool.name}Waits`]++;
				this.#world.note(slot, () => `${pool.name} pool: ${pool.usedBytes} of ${pool.bytesMax} bytes, ${pool.waiters} waiters`);
			}
			counts.transfers.evictions += pool.evictions - (this.#countedEvictions.get(pool) ?? 0);
			this.#countedEvictions.set(pool, pool.evictions);
		}
		timeline.after(POLL_INTERVAL, () => this.#poll(calls));
	}
}
