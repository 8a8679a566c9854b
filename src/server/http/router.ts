/** The HTTP/1.1 router of the client port. Unmatched paths are handled as in Go's ServeMux. server/transport/front-end.ts registers the routes. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Identity } from '../../state/auth/identity.ts';
import { cleanTarget, redirect } from './request-target.ts';

export interface HttpRoute {
	/** `/version` matches exactly. `/v2/` matches everything below it, and `/v2` itself. */
	readonly path: string;
	/** server/auth/http-gate.ts supplies `identity`. If it is omitted, for example while auth is disabled, the caller is anonymous. */
	readonly handle: (request: IncomingMessage, response: ServerResponse, identity?: Identity) => void;
}

/** Matches the path as sent, without decoding. A path with extra slashes is redirected to its canonical form. */
export function createHttpHandler(routes: readonly HttpRoute[]): (request: IncomingMessage, response: ServerResponse) => void {
	const patterns = routes.map((route) => ({ route, isPrefix: route.path.endsWith('/'), exact: route.path.replace(/\/$/, '') }));
	const find = (target: string): HttpRoute | undefined => {
		const path = pathOf(target);
		return patterns.find(({ route, isPrefix, exact }) => path === exact || (isPrefix && path.startsWith(route.path)))?.route;
	};
	return (request, response) => {
		const url = request.url ?? '/';
		const route = find(url);
		const clean = route === undefined ? cleanTarget(url) : null;
		if (route !== undefined) {
			route.handle(request, response);
		} else if (clean !== null && find(clean) !== undefined) {
			redirect(request, response, clean);
		} else {
			sendNotFound(request, response);
		}
	};
}

/** Returns a route that responds with 405 to all other methods. */
export function methodRoute(methods: string | readonly string[], path: string, handle: HttpRoute['handle']): HttpRoute {
	return { path, handle: (request, response, identity) => allowOnly(methods, request, response) && handle(request, response, identity) };
}

export function pathOf(url: string): string {
	const end = url.indexOf('?');
	return end === -1 ? url : url.slice(0, end);
}

export function parametersOf(url: string): URLSearchParams {
	const start = url.indexOf('?');
	return new URLSearchParams(start === -1 ? '' : url.slice(start + 1));
}

export function sendJson(response: ServerResponse, status: number, body: string): void {
	const headers = { 'Content-Type': 'application/json', 'Content-Length': Buffer.byteLength(body), 'X-Content-Type-Options': 'nosniff' };
	response.writeHead(status, headers).end(body);
}

export function sendText(response: ServerResponse, status: number, text: string, headers: Readonly<Record<string, string>> = {}): void {
	const all = {
		'Content-Type': 'text/plain; charset=utf-8',
		'X-Content-Type-Options': 'nosniff',
		'Content-Length': Buffer.byteLength(text),
		...headers,
	};
	response.writeHead(status, all).end(text);
}

const WITH_BODY: readonly string[] = ['PUT', 'POST'];

/** Returns true if the method is one of `methods`. Otherwise responds with 405. Discards the body, except for an allowed PUT or POST. */
export function allowOnly(methods: string | readonly string[], request: IncomingMessage, response: ServerResponse): boolean {
	const { method = '' } = request;
	const isAllowed = methods === method || (typeof methods !== 'string' && methods.includes(method));
	if (!isAllowed || !WITH_BODY.includes(method)) {
		request.resume();
	}
	if (!isAllowed) {
		sendText(response, 405, 'Method Not Allowed\n', { Allow: String(methods) });
	}
	return isAllowed;
}

export function sendNotFound(request: IncomingMessage, response: ServerResponse): void {
	request.resume();
	sendText(response, 404, '404 page not found\n');
}
