/** Helpers for server-sent events (SSE, HTML standard, 9.2). A client that reconnects sends Last-Event-ID and resumes after that event. */
import type { IncomingMessage, ServerResponse } from 'node:http';

/** Without periodic writes, the connection of a client that vanished silently would stay open forever. */
const HEARTBEAT_MILLISECONDS = 15_000;
const HEARTBEAT = ': heartbeat\n\n';
const ID_MAX = 2n ** 63n;

/** True if the Accept header lists text/event-stream, regardless of other types and weights. */
export function wantsEventStream(request: IncomingMessage): boolean {
	const types = (request.headers.accept ?? '').split(',').map((type) => type.split(';')[0]?.trim().toLowerCase());
	return types.includes('text/event-stream');
}

/** Returns the ID of the last event that the client received. Returns null if Last-Event-ID is absent, and 'bad' if it is malformed. */
export function readLastEventId(request: IncomingMessage): bigint | null | 'bad' {
	const header = request.headers['last-event-id'];
	const text = typeof header === 'string' ? header.trim() : '';
	if (text === '') {
		return null;
	}
	return /^[0-9]{1,19}$/.test(text) && BigInt(text) < ID_MAX ? BigInt(text) : 'bad';
}

/** Sends heartbeats until the response closes. Must be called after the headers are sent. */
export function startHeartbeat(response: ServerResponse, isInEvent: () => boolean = () => false): void {
	const timer = setInterval(() => {
		// Skip the heartbeat while earlier data is still unsent.
		if (!response.writableNeedDrain && !response.writableEnded && !isInEvent()) {
			response.write(HEARTBEAT);
		}
	}, HEARTBEAT_MILLISECONDS).unref();
	response.once('close', () => clearInterval(timer));
}
