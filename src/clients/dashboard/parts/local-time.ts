/** Formats a point in time in the browser's time zone. The browser's clock may be wrong, so the present comes from the member that serves the page. */

let present = 0;

/** Called with the time of each cluster state, in Unix milliseconds. */
export function setPresent(unixMs: number): void {
	present = unixMs;
}

export function presentTime(): number {
	return present;
}

export function isToday(date: Date): boolean {
	return date.toDateString() === new Date(present).toDateString();
}

/** Includes the date if it is not today. */
export function showTime(unixMs: number): string {
	const at = new Date(unixMs);
	return isToday(at) ? at.toLocaleTimeString() : at.toLocaleString();
}
