/** Formats sizes, rates and durations for display. */

const BINARY_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const;
const DECIMAL_UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'] as const;
const KIBI = 1_024;

export function showMs(milliseconds: number): string {
	return milliseconds >= 100 ? milliseconds.toFixed(0) : milliseconds >= 10 ? milliseconds.toFixed(1) : milliseconds.toFixed(2);
}

/** Formats a duration with about two significant digits and its unit. */
export function showRoughly(milliseconds: number): string {
	if (milliseconds >= 1_000) {
		return `${Number((milliseconds / 1_000).toPrecision(2))} s`;
	}
	return `${milliseconds >= 9.95 ? milliseconds.toFixed(0) : milliseconds.toFixed(1)} ms`;
}

export function showBytes(bytes: number): string {
	let value = bytes;
	let unit = 0;
	while (value >= KIBI && unit < BINARY_UNITS.length - 1) {
		value /= KIBI;
		unit += 1;
	}
	return `${unit === 0 ? value : value.toFixed(1)} ${BINARY_UNITS[unit]}`;
}

/** Formats in decimal units, as etcdctl and etcdutl do: 25 kB, 2.1 GB. */
export function sizeText(bytes: number): string {
	if (bytes < 10) {
		return `${bytes} B`;
	}
	const power = Math.min(Math.floor(Math.log(bytes) / Math.log(1000)), DECIMAL_UNITS.length - 1);
	const value = Math.floor((bytes / 1000 ** power) * 10 + 0.5) / 10;
	// Go rounds half to even: 20,480 bytes are 20 kB.
	const whole = value % 2 === 0.5 ? Math.floor(value) : Math.round(value);
	return `${value < 10 ? value.toFixed(1) : whole} ${DECIMAL_UNITS[power]}`;
}

export function showAge(milliseconds: number): string {
	const seconds = Math.max(0, Math.round(milliseconds / 1_000));
	if (seconds < 90) {
		return `${seconds} s`;
	}
	const minutes = Math.round(seconds / 60);
	return minutes < 90 ? `${minutes} min` : minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1_440)} d`;
}

export function showRate(perSecond: number): string {
	return perSecond >= 100 ? perSecond.toFixed(0) : perSecond.toFixed(1);
}
