/**
 * File names of the PITR log archive at a backup target. The names alone are enough to locate a recovery point:
 *
 *   moments/<chain>.base.<index>.<revision>.<time>     base snapshot: the whole store as of that log index
 *   moments/<chain>.log.<first>.<last>.<time>          chunk: the log entries from <first> to <last>; <time> is the last entry's time
 *   moments/keeper                                     the archiver's heartbeat and progress (pitr/archiver-record.ts)
 *
 * A chain is a base snapshot and everything that follows it without a gap, including later base snapshots. A chain's name consists of its start time,
 * raised if necessary above that of every earlier chain, and eight random hex digits. Numbers are zero-padded so that names sort numerically.
 */
import type { Index } from '../../base/brand.ts';

export const FOLDER = 'moments';
export const ARCHIVER_RECORD_NAME = `${FOLDER}/keeper`;

/** Unix time in milliseconds. */
export type Milliseconds = number;

export interface BaseName {
	readonly kind: 'base';
	readonly chain: string;
	readonly index: Index;
	readonly revision: number;
	readonly time: Milliseconds;
}

export interface ChunkName {
	readonly kind: 'log';
	readonly chain: string;
	readonly first: Index;
	readonly last: Index;
	readonly time: Milliseconds;
}

/** Enough digits for the store's 48-bit numbers. */
const DIGITS = 15;
const STAMP = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)(\d{3})Z$/;
const NAME = /^(?:.*\/)?(\d{8}T\d{9}Z-[0-9a-f]{8})\.(base|log)\.(\d{15})\.(\d{15})\.(\d{8}T\d{9}Z)$/;

export function chainName(began: Milliseconds, random: number): string {
	return `${stamp(began)}-${random.toString(16).padStart(8, '0')}`;
}

export function startOfChain(chain: string): Milliseconds {
	return parseStamp(chain.split('-')[0] ?? '') ?? 0;
}

export function nameOf(name: BaseName | ChunkName): string {
	const [from, to] = name.kind === 'base' ? [name.index, name.revision] : [name.first, name.last];
	return `${FOLDER}/${name.chain}.${name.kind}.${digits(from)}.${digits(to)}.${stamp(name.time)}`;
}

/** Returns null if `text` is not the name of a base snapshot or a chunk. */
export function parseName(text: string): BaseName | ChunkName | null {
	const [, chain = '', kind, from, to, at = ''] = NAME.exec(text) ?? [];
	const time = parseStamp(at);
	if (kind === undefined || time === null) {
		return null;
	}
	return kind === 'base'
		? { kind, chain, index: Number(from) as Index, revision: Number(to), time }
		: { kind: 'log', chain, first: Number(from) as Index, last: Number(to) as Index, time };
}

/** Returns the highest log index among the files of each chain, by the chain's name. */
export function lastIndexesOf(files: readonly (BaseName | ChunkName)[]): ReadonlyMap<string, number> {
	const lasts = new Map<string, number>();
	for (const file of files) {
		lasts.set(file.chain, Math.max(lasts.get(file.chain) ?? 0, file.kind === 'base' ? file.index : file.last));
	}
	return lasts;
}

function digits(value: number): string {
	return String(value).padStart(DIGITS, '0');
}

/** Compact ISO 8601, such as 20261223T213744123Z. Object names must not contain colons. */
export function stamp(time: Milliseconds): string {
	return new Date(time).toISOString().replace(/[-:.]/g, '');
}

export function parseStamp(text: string): Milliseconds | null {
	const [, year, month, day, hour, minute, second, millisecond] = STAMP.exec(text) ?? [];
	const time = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}.${millisecond}Z`);
	return Number.isNaN(time) ? null : time;
}
