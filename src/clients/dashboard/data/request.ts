/** The one way in which the page sends requests to the member that serves it. */
import { SCRIPT_HEADER } from '../../../status/dashboard-requests.ts';

/** Resolves a path against the page's URL, without the `user:password@` that the URL may have and that fetch() rejects. */
export function urlOf(path: string): URL {
	return new URL(path, location.origin + location.pathname);
}

/** A request to the dashboard's routes never makes the browser prompt for a password. Only logIn() does (login.ts). */
export function request(path: string, init: RequestInit = {}): Promise<Response> {
	const headers = new Headers(init.headers);
	headers.set(SCRIPT_HEADER.name, SCRIPT_HEADER.value);
	return fetch(urlOf(path), { ...init, headers });
}
