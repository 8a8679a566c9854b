/** Runs the product's memory pools and HTTP/2 transport on the thread of a simulated API worker. */

import type { Socket } from 'node:net';
import type { Logger } from '../../../src/protocol/interfaces/logger.ts';
import type { RpcServices } from '../../../src/protocol/interfaces/rpc-engine.ts';
import type { EventLoop } from '../../../src/runtime/scheduling/event-loop.ts';
import { type PoolName, SharedPool } from '../../../src/runtime/shared-limits/memory-pool.ts';
import type { SharedPools } from '../../../src/runtime/shared-limits/pool-metrics.ts';
import { H2RpcEngine } from '../../../src/server/transport/http2/rpc-engine.ts';
import { HTTP2_DEFAULTS } from '../../support/fakes/server-ports.ts';
import type { Dice } from '../dice.ts';
import type { Mailbox } from '../mailbox.ts';
import type { Plan } from '../plan.ts';
import type { SimSocket } from './socket.ts';

export type PoolCounters = Readonly<Record<PoolName, BigInt64Array>>;

interface TransportPorts {
	readonly mailbox: Mailbox;
	readonly dice: Dice;
	readonly logger: Logger;
	readonly counters: PoolCounters;
	readonly later: (milliseconds: number, work: () => void) => void;
}

/** For saved plans without pool sizes. */
const DEFAULT_POOL_BYTES = 4 * 2 ** 20;
const ENGINE_OPTIONS = { messageBytesMax: 2 * 2 ** 20, maxConcurrentStreams: 1_000, handshakeMilliseconds: 10_000, readMilliseconds: 60_000 };
const CLOCK_READING_MICROSECONDS = 50;

export function openPools({ pools, lanes }: Plan, { mailbox, counters, later, logger }: TransportPorts): SharedPools {
	const open = (name: PoolName): SharedPool =>
		new SharedPool(
			{ name, bytesMax: pools[name] || DEFAULT_POOL_BYTES, worker: mailbox.address.workerId, workers: lanes, counters: counters[name] },
			{ clock: () => mailbox.thread.seconds, later, logger },
		);
	return { input: open('input'), output: open('output') };
}

/** Returns the function that accepts a connection. The engine starts with the first one, because its timer would slow down all other runs. */
export function openTransport(services: RpcServices, pools: SharedPools, ports: TransportPorts): (socket: SimSocket) => void {
	let engine: H2RpcEngine | null = null;
	return (socket) => {
		engine ??= new H2RpcEngine({ ...HTTP2_DEFAULTS, ...ENGINE_OPTIONS, pools }, services, eventLoopOf(ports));
		engine.accept(socket as unknown as Socket, null, null);
	};
}

function eventLoopOf({ mailbox, dice, later }: TransportPorts): EventLoop {
	return {
		// Time passes between two readings, so that time slices end.
		now: () => {
			mailbox.spend(dice.skewed(CLOCK_READING_MICROSECONDS));
			return 1_000 * mailbox.thread.seconds;
		},
		atEnd: (work) => mailbox.run(work),
		soon: (work) => later(0, work),
		slice: (work) => later(0, work),
		after: later,
		every: (milliseconds, work) => {
			let isWanted = true;
			const repeat = (): void => {
				if (isWanted) {
					later(milliseconds, repeat);
					work();
				}
			};
			later(milliseconds, repeat);
			return () => {
				isWanted = false;
			};
		},
	};
}
