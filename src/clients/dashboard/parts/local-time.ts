/** Formats a point in time in the browser's time zone. */

/** Includes the date if it is not today. */
export function showTime(unixMs: number, now = Date.now()): string {
	const at = new Date(unixMs);
	const isToday = at.toDateString() === new Date(now).toDateString();
	return isToday ? at.toLocaleTimeString() : at.toLocaleString();
}
