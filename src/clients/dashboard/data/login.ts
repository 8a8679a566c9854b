/** Begins and ends a password login. The browser prompts for the password and stores it (HTTP Basic), so the page never sees it. */
import { LOGGED_OUT_USER } from '../../../status/dashboard-requests.ts';
import { urlOf } from './request.ts';

/** Dispatched on the window after the browser's credentials may have changed. Streams then connect again. */
export const LOGIN_CHANGED = 'quorate-login';

/** Makes the browser prompt for a password, unless it has a valid one. The stream that follows shows the outcome, so errors are ignored. */
export async function logIn(): Promise<void> {
	await fetch(urlOf('./'), { method: 'HEAD', cache: 'no-store' }).catch(() => null);
	dispatchEvent(new Event(LOGIN_CHANGED));
}

/** See server/dashboard/logout-route.ts. Unlike fetch(), XMLHttpRequest can replace the stored credentials. The outcome shows as for logIn(). */
export async function logOut(): Promise<void> {
	const call = new XMLHttpRequest();
	call.open('GET', urlOf('logout'), true, LOGGED_OUT_USER, LOGGED_OUT_USER);
	await new Promise((resolve) => {
		call.addEventListener('loadend', resolve);
		call.send();
	});
	dispatchEvent(new Event(LOGIN_CHANGED));
}
