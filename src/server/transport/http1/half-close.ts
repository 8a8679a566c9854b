/**
 * Lets a client close its side of the connection before the response is ready, as `printf ... | socat` does. A server cannot distinguish that from a
 * client that has gone away, so it applies only to reads that finish by themselves. Long polls, watches and lock requests must be canceled at once.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

const FINITE_PAGES = /^\/(?:(?:proxy\/)?(?:metrics|health)|livez|readyz|version|debug\/vars|v2\/(?:keys|members|stats))(?:\/|$)/;

/** Must be called before the socket is handed to the server, whose own listener for `end` reads `httpAllowHalfOpen`. */
export function allowHalfClose(server: Server & { httpAllowHalfOpen?: boolean }, socket: Socket & { _httpMessage?: ServerResponse | null }): void {
	socket.once('end', () => {
		const response = socket._httpMessage;
		server.httpAllowHalfOpen = response != null && isFiniteRead(response.req);
		if (server.httpAllowHalfOpen) {
			// A pipelined request behind it could be a long poll.
			response?.once('finish', () => socket.end());
		}
	});
}

function isFiniteRead({ method, url = '' }: IncomingMessage): boolean {
	const [path = '', query = ''] = url.split(/\?(.*)/s);
	return (method === 'GET' || method === 'HEAD') && FINITE_PAGES.test(path) && !new URLSearchParams(query).has('wait');
}
