/**
 * Closes a TLS connection whose client left before the server's last write of the handshake, such as that of the session tickets.
 *
 * Node drops the error of such a write, and no later write completes, so the connection would stay open for ever. It may not even emit `end`,
 * because a server stops reading while its responses wait.
 */
import { writeSync } from 'node:fs';
import type { TLSSocket } from 'node:tls';
import { descriptorOf } from '../tcp-options.ts';

/** Leaves time to read the requests that the client sent before it left. */
const CHECK_AFTER_MILLISECONDS = 1_000;
const NO_BYTES = new Uint8Array(0);
const CLIENT_GONE = ['EPIPE', 'ECONNRESET'];

/** Call it when the handshake has completed. */
export function closeIfClientLeft(socket: TLSSocket): void {
	const check = (): void => {
		// After the server's own shutdown, every write fails.
		if (!socket.writableFinished && isClientGone(socket)) {
			socket.destroy();
		}
	};
	// After a stall, timers run before sockets are read.
	const timer = setTimeout(() => setImmediate(check), CHECK_AFTER_MILLISECONDS).unref();
	socket.once('end', check).once('close', () => clearTimeout(timer));
}

/** An empty write sends nothing, but fails like any other. It succeeds if the client has only half-closed the connection. */
function isClientGone(socket: TLSSocket): boolean {
	const descriptor = descriptorOf(socket);
	try {
		if (descriptor >= 0) {
			writeSync(descriptor, NO_BYTES);
		}
		return false;
	} catch (error) {
		return CLIENT_GONE.includes((error as NodeJS.ErrnoException).code ?? '');
	}
}
