/** Helps an HTTP/1.1 server to pass upgrade requests through the same guards as other requests. */
import { type IncomingMessage, ServerResponse } from 'node:http';

/** On the client port, other upgrades, such as curl's h2c offer, are treated as ordinary requests. */
export function isWebSocketUpgrade({ headers, method }: IncomingMessage): boolean {
	return method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket';
}

/** Creates the response to an upgrade request, which node:http does not do. Finishing this response closes the connection. */
export function responseFor(request: IncomingMessage): ServerResponse {
	const { socket } = request;
	const response = new ServerResponse(request);
	response.shouldKeepAlive = false;
	response.assignSocket(socket);
	response.once('finish', () => socket.end());
	return response;
}
