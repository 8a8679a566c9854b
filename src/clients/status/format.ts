/** Formats numbers, sizes and times for display. */

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const;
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
	while (value >= KIBI && unit < UNITS.length - 1) {
		value /= KIBI;
		unit += 1;
	}
	return `${unit === 0 ? value : value.toFixed(1)} ${UNITS[unit]}`;
}

export function showAge(milliseconds: number): string {
	const seconds = Math.max(0, Math.round(milliseconds / 1_000));
	if (seconds < 90) {
		return `${seconds} s`;
	}
	const minutes = Math.round(seconds / 60);
	return minutes < 90 ? `${minutes} min` : minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1_440)} d`;
}

/** Formats in local time, and includes the date if it is not today. */
export function showTime(unixMs: number, now = Date.now()): string {
	const at = new Date(unixMs);
	const isToday = at.toDateString() === new Date(now).toDateString();
	return isToday ? at.toLocaleTimeString() : at.toLocaleString();
}

export function showRate(perSecond: number): string {
	return perSecond >= 100 ? perSecond.toFixed(0) : perSecond.toFixed(1);
}
