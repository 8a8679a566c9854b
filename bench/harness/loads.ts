/** Parses the names of the stock client's loads, such as put@1+watch, mix@full or mix@2000/s, and defines the data that each load needs. */

import type { Command } from '../../test/support/loads/driver.ts';
import { atLeast, integer, type Option, option } from './options.ts';

export interface Load {
	/** Run once on a cluster, before the first load that needs it. */
	readonly fill: Command | null;
	readonly command: Command;
	/** Replaces the load's own warm-up if that would cache the keys that must be read cold. */
	readonly warmUp: Command | null;
}

/** 64 requests in flight on each of three connections. */
export const FULL_LOAD_CLIENTS = 192;
/** The default of client-go's pager and of kubectl. */
export const PAGE_SIZE = 500;
const SMALL = { prefix: '/small/', keys: 10_000, valueBytes: 256 };
const HOT = { prefix: '/hot/', keys: 1_000, valueBytes: 256 };
const COLD = { prefix: '/cold/', keys: 100_000, valueBytes: 256 };
const LARGE = { prefix: '/large/', keys: 400, valueBytes: 256 * 1024 };
const FILL_MIX: Command = { mode: 'fill-mix' };

const KINDS: Readonly<Record<string, Load>> = {
	put: { fill: { mode: 'fill', ...SMALL }, command: { mode: 'put', ...SMALL }, warmUp: null },
	'fan-out': { fill: null, command: { mode: 'put', ...SMALL, watchers: 300 }, warmUp: null },
	get: { fill: { mode: 'fill', ...HOT }, command: { mode: 'get', ...HOT }, warmUp: null },
	'cold-get': { fill: { mode: 'fill', ...COLD }, command: { mode: 'get', ...COLD }, warmUp: { mode: 'get', ...COLD, keys: 1_000 } },
	'large-put': { fill: null, command: { mode: 'put', ...LARGE }, warmUp: null },
	'large-get': { fill: { mode: 'fill', ...LARGE }, command: { mode: 'get', ...LARGE }, warmUp: null },
	mix: { fill: FILL_MIX, command: { mode: 'mix', pageSize: PAGE_SIZE }, warmUp: null },
	'mix-no-lists': { fill: FILL_MIX, command: { mode: 'mix', pageSize: 0 }, warmUp: null },
	'pod-updates': { fill: FILL_MIX, command: { mode: 'pod-updates' }, warmUp: null },
};

export const LOAD_KINDS: readonly string[] = Object.keys(KINDS);

/** The loads whose key space is set by options: their modes by name, and those options. */
export const KEY_MODES = { put: 'put', get: 'get', 'get-serializable': 'get-serializable', mixed: 'put-or-get' } as const;
export const KEY_SPACE = { keys: integer(10_000, 1, 'size of the key space'), valueBytes: integer(256, 1, 'size of each value') };
export const PREFIX = 'bench/';
/** With this prefix, the load generator uses the keys that `fillManyKeys` writes. */
export const MANY_PREFIX = 'many/0';
/** Fits all versions of those keys. */
export const LARGE_QUOTA = { quotaBytes: 16 * 2 ** 30 };

export function manyKeysOption(fallback: number): Option<number> {
	return option('N', fallback, atLeast(100, 100), 'keys in the large store, a multiple of 100');
}

export function parseLoad(name: string): Load {
	const [, kind = '', count = '', perSecond, watch] = /^([a-z-]+)@(full|[1-9]\d{0,5})(\/s)?(\+watch)?$/.exec(name) ?? [];
	const load = Object.hasOwn(KINDS, kind) ? KINDS[kind] : undefined;
	if (load === undefined || (count === 'full' && perSecond !== undefined) || (watch !== undefined && load.command.mode !== 'put')) {
		throw new Error(`${name} is not KIND@CLIENTS, KIND@full or KIND@RATE/s; KIND is one of ${LOAD_KINDS.join(', ')}, and only puts accept +watch`);
	}
	const number = count === 'full' ? FULL_LOAD_CLIENTS : Number(count);
	const pace = perSecond === undefined ? { clients: number } : { rate: number };
	return { ...load, command: { ...load.command, ...pace, ...(watch !== undefined && { watchers: 1 }) } };
}
