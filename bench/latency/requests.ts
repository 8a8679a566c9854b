/** The requests that the overview measures, and the figures that it reports for each. */
import type { Command, DriverResult } from '../../test/support/loads/driver.ts';
import { FULL_LOAD_CLIENTS, PAGE_SIZE } from '../harness/loads.ts';

export interface Request {
	readonly command: Command;
	/** If true, the clients use all members. Otherwise the request is measured at the leader and at a follower. */
	readonly isSpread: boolean;
	/** Maps the title of each figure to its value. */
	readonly figures: (result: DriverResult) => Readonly<Record<string, number>>;
}

export const KEYS = { prefix: '/small/', keys: 1_000, valueBytes: 256 };
const lone = (mode: Command['mode'], more: Partial<Command> = {}): Command => ({ mode, ...KEYS, clients: 1, ...more });

export const REQUESTS = {
	put: { command: lone('put'), isSpread: false, figures: ({ write }) => ({ put: write.p50 }) },
	txn: { command: lone('txn', { watchers: 1 }), isSpread: false, figures: ({ write, event }) => ({ txn: write.p50, 'event of the txn': event.p50 }) },
	get: { command: lone('get'), isSpread: false, figures: ({ get }) => ({ 'linearizable get': get.p50 }) },
	renew: { command: lone('renew'), isSpread: false, figures: ({ get }) => ({ 'lease renewal': get.p50 }) },
	busy: {
		command: lone('put-or-get', { clients: 8 }),
		isSpread: false,
		figures: ({ write, get }) => ({ 'put of 8 clients': write.p50, 'get of 8 clients': get.p50 }),
	},
	mix: {
		command: { mode: 'mix', pageSize: PAGE_SIZE },
		isSpread: true,
		figures: ({ write, event, get }) => ({ 'write of the mix': write.p50, 'event of the mix': event.p50, 'get of the mix': get.p50 }),
	},
	'full-mix': {
		command: { mode: 'mix', pageSize: PAGE_SIZE, clients: FULL_LOAD_CLIENTS },
		isSpread: true,
		figures: ({ requests, seconds }) => ({ 'time per request of the full mix': (1_000 * seconds) / requests }),
	},
} as const satisfies Readonly<Record<string, Request>>;
