/** Parses the values of size options. */
import { parseWholeNumber } from './scalars.ts';

const BINARY_UNITS = { KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40 };
/** A lone letter, as in 8G, is not a unit, because it is decimal in Kubernetes and binary in systemd and Docker. */
const UNITS = { B: 1, kB: 1e3, MB: 1e6, GB: 1e9, TB: 1e12, ...BINARY_UNITS, Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40 };
const FACTORS: ReadonlyMap<string, number> = new Map(Object.entries(UNITS).map(([unit, factor]) => [unit.toLowerCase(), factor]));

export const SIZE_RULE = `must be a size such as 1048576, 512MiB or 1.5GiB (units: ${Object.keys(UNITS).join(', ')})`;

/** Accepts a whole number of bytes, or a non-negative number with a unit in any letter case. Returns null for invalid text. */
export function parseByteSize(text: string): bigint | null {
	const [, digits, unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]+)$/i.exec(text.trim()) ?? [];
	const factor = FACTORS.get(unit.toLowerCase());
	if (factor === undefined) {
		return parseWholeNumber(text);
	}
	const bytes = Math.round(Number(digits) * factor);
	return Number.isFinite(bytes) ? BigInt(bytes) : null;
}

/** Accepts a whole number of MB/s, or a size with a unit and an optional `/s`. Returns MB/s, or null for invalid text. */
export function parseMegabytesPerSecond(text: string): number | null {
	const size = text.trim().replace(/(?<=[a-z])\/s$/i, '');
	const [megabytes, bytes] = [parseWholeNumber(size), parseByteSize(size)];
	return bytes === null ? null : Number(megabytes ?? Number(bytes) / UNITS.MB);
}
