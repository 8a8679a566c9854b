/** Recognizes a member that advertises other peer URLs than the member list has, and builds the command that updates the list. */

/** A member that is restarted without --initial-advertise-peer-urls advertises this URL, wherever it runs. */
const DEFAULT_URL = 'http://localhost:2380';
/** The URLs may come from another member, and an operator will paste the command into a shell. */
const SAFE_URLS = /^[\w.:/,[\]%-]{1,1000}$/;

/** `advertised` is a comma-separated list. Returns null if it contains no new URL. */
export function updateCommandFor({ id, urls }: { readonly id: string; readonly urls: readonly string[] }, advertised: string): string | null {
	const hasMoved = SAFE_URLS.test(advertised) && advertised !== DEFAULT_URL && advertised.split(',').some((url) => !urls.includes(url));
	return hasMoved ? `quorate ctl member update ${id} --peer-urls=${advertised}` : null;
}
