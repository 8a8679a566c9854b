/** Tries a handshake between a port's listener and a dialer that has the same files. It runs in memory, and opens no port. */

import { X509Certificate } from 'node:crypto';
import { duplexPair } from 'node:stream';
import { connect } from 'node:tls';
import { reasonOf } from '../../base/reason.ts';
import { SILENT } from '../../protocol/interfaces/logger.ts';
import { hasUnsupportedCurve, UNSUPPORTED_CURVE } from '../trust/curves.ts';
import { certificateFromDer } from '../trust/der-certificate.ts';
import { useAnchors } from '../trust/dial.ts';
import { alternativeNames, isValidForHost } from '../trust/host-names.ts';
import { PEM_CERTIFICATE } from '../trust/system-cas.ts';
import { NO_ALTERNATIVE_NAME } from './certificate-rules.ts';
import { makeSecureServer } from './secure-server.ts';
import { dialOptions, type LoadedTls, type TlsMaterial } from './tls-material.ts';

/** Returns why the handshake fails, or null. The listener's certificate must be valid for the advertised `hosts`. */
export async function tryHandshake(material: TlsMaterial, hosts: readonly string[]): Promise<string | null> {
	const { prefix, certFile, dialCertFile, isSelfSigned } = material.settings;
	if (isSelfSigned) {
		return null;
	}
	const { cert, ca } = material.current().server;
	if ([cert, ca].flatMap(certificatesIn).some(hasUnsupportedCurve)) {
		return `in --${prefix}cert-file or --${prefix}trusted-ca-file, ${UNSUPPORTED_CURVE}`;
	}
	const { ofServer, ofClient } = await refusalsOfHandshake(material, hosts).catch((error) => ({ ofServer: reasonOf(error), ofClient: null }));
	const listening = `--${prefix}cert-file ${certFile}`;
	if (ofServer !== null) {
		return `${listening} fails as a server certificate: ${ofServer}`;
	}
	// Clients have their own certificates, so the client port's certificate need not be valid for a client.
	if (ofClient === null || (prefix === '' && dialCertFile === '')) {
		return null;
	}
	return `${dialCertFile === '' ? listening : `--${prefix}client-cert-file ${dialCertFile}`} fails as a client certificate: ${ofClient}`;
}

/** The listener's handshake timeout bounds the wait. */
async function refusalsOfHandshake(material: TlsMaterial, hosts: readonly string[]) {
	const { prefix, requiresCertificate, checksAddress } = material.settings;
	const isPeer = prefix === 'peer-';
	const rejectUnauthorized = isPeer || isIssuerInCaFile(material.current());
	const [near, far] = duplexPair();
	const accepting = new Promise<string | null>((resolve) => {
		const server = makeSecureServer(
			material,
			{ endpoint: isPeer ? 'peer' : 'client', protocols: ['http/1.1'] },
			{
				logger: SILENT,
				// This connection has no address to check, but a certificate without names would match none.
				accept: (socket) => resolve(requiresCertificate && checksAddress ? refusalOfNames(socket.getPeerCertificate().subjectaltname) : null),
				refused: ({ reason }) => resolve(reason),
			},
		);
		server.emit('connection', far);
	});
	const { anchors, ...options } = dialOptions(material);
	const socket = connect({
		...options,
		socket: near,
		rejectUnauthorized,
		checkServerIdentity: (_host, certificate) => {
			const unnamed = hosts.filter((host) => !isValidForHost(certificateFromDer(certificate.raw), host));
			return unnamed.length === 0 ? undefined : new Error(`no subject alternative name matches the advertised ${unnamed.join(', ')}`);
		},
	});
	useAnchors(socket, anchors, null);
	const ofServer = await new Promise<string | null>((resolve) => {
		socket.once('secureConnect', () => resolve(null));
		// With TLS 1.2, the listener rejects a client certificate and disconnects before the dialer has finished.
		socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNRESET' ? null : reasonOf(error)));
		far.once('close', () => setImmediate(() => resolve(null)));
	});
	const ofClient = ofServer === null ? await accepting : null;
	socket.destroy();
	far.destroy();
	return { ofServer, ofClient };
}

function refusalOfNames(subjectAltName = ''): string | null {
	const { addresses, names } = alternativeNames(subjectAltName);
	return addresses.length + names.length === 0 ? NO_ALTERNATIVE_NAME : null;
}

/** The CA file of the client port is for the clients' certificates. The member's certificate often comes from a CA that only the clients know. */
function isIssuerInCaFile({ server: { cert, ca } }: LoadedTls): boolean {
	const own = certificatesIn(cert);
	return certificatesIn(ca).some(({ subject, publicKey }) =>
		own.some((certificate) => certificate.issuer === subject && certificate.verify(publicKey)),
	);
}

/** Returns nothing if no file is configured. */
function certificatesIn(file: unknown): readonly X509Certificate[] {
	return file instanceof Buffer ? (file.toString().match(PEM_CERTIFICATE) ?? []).map((block) => new X509Certificate(block)) : [];
}
