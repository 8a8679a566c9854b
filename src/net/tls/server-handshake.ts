/**
 * Performs the server's side of a TLS handshake, and reports which certificates the client has sent.
 *
 * Invariant: a listener never requests a client's chain from Node. getPeerX509Certificate keeps about 8 KiB for each certificate, for ever or for
 * many garbage collections. getPeerCertificate(true) links certificates without checking their signatures,
 * and crashes on some keys (net/trust/curves.ts). The leaf therefore comes from OpenSSL's session, and the others from the recorded handshake.
 */

import type { Socket } from 'node:net';
import { TLSSocket, type TLSSocketOptions } from 'node:tls';
import { type RecordedChain, type Recording, recordedChain, recordHandshake } from '../trust/handshake-recorder.ts';
import { closeIfClientLeft } from './dropped-errors.ts';

export interface PresentedChain extends RecordedChain {
	/** The code with which OpenSSL has rejected the chain, or null if it has accepted it. */
	readonly errorCode: string | null;
}

export interface HandshakePorts {
	/** `presented` is null if the client has sent no certificate. */
	readonly completed: (socket: TLSSocket, presented: PresentedChain | null) => void;
	readonly failed: (socket: TLSSocket, error: Error) => void;
}

/** What tls.Server uses of a socket. */
interface Internals {
	readonly _handle: { verifyError(): NodeJS.ErrnoException | null };
	/** Makes the socket emit TLS errors as `error` events. */
	_releaseControl(): void;
}

/** Calls at most one of `ports`, and neither if the client just disconnects. The caller must decide whether to trust the chain. */
export function startHandshake(raw: Socket, options: TLSSocketOptions & { readonly handshakeTimeout: number }, ports: HandshakePorts): void {
	// The TLS socket inherits this. A client that gives up during the handshake would otherwise hold the connection until the timeout.
	raw.allowHalfOpen = false;
	const socket = new TLSSocket(raw, { ...options, isServer: true, rejectUnauthorized: false }) as TLSSocket & Internals;
	// Makes Node cache the address. After a reset it is unavailable, and the client would pass for that of a Unix socket, whose address is not
	// checked. A client that has already reset the connection cannot complete a handshake.
	void socket.remoteAddress;
	const fail = (error: Error): void => ports.failed(socket, error);
	socket._releaseControl();
	// The first listener is never removed, so that a socket error cannot become an uncaught exception. The server that takes over adds its own.
	socket.on('error', () => {}).once('error', fail);
	const complete = (recording: Recording | null): void => {
		Object.assign(socket.off('error', fail), { allowHalfOpen: true, secureConnecting: false });
		closeIfClientLeft(socket);
		let presented: PresentedChain | null;
		try {
			presented = recording === null ? null : presentedChain(socket, recording);
		} catch (error) {
			fail(new Error(`cannot read the client certificate: ${String(error)}`));
			return;
		}
		ports.completed(socket, presented);
	};
	if (options.requestCert === true) {
		recordHandshake(socket, { sender: 'client', raw }, complete);
	} else {
		socket.once('secure', () => complete(null));
	}
}

function presentedChain(socket: TLSSocket & Internals, recording: Recording): PresentedChain | null {
	const chain = recordedChain(socket, recording);
	if (chain === null) {
		return null;
	}
	const error = socket._handle.verifyError();
	return { ...chain, errorCode: error === null ? null : String(error.code) };
}
