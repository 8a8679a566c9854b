/** A reverse connection (dialer.ts) must not bypass the encryption or the certificate check of the direct connection that it replaces. */
import type { TlsSettings } from '../../../config/settings/tls.ts';
import { isSecureUrl } from '../../bind-url.ts';

type Settings = Pick<TlsSettings, 'isSelfSigned' | 'requiresCertificate'> | null;

/** True if this member may send on a connection that it accepted, instead of dialing one of `peerUrls`. */
export function maySendInReverse(peerUrls: readonly string[], isEncrypted: boolean, tls: Settings): boolean {
	if (!peerUrls.every(isSecureUrl)) {
		return true;
	}
	// With self-signed certificates, a dial verifies nothing either.
	return isEncrypted && tls !== null && (tls.requiresCertificate || tls.isSelfSigned);
}

/** True if this member may receive on a connection to `dialedUrl`, instead of accepting one at its `listenUrls`. */
export function mayReceiveInReverse(listenUrls: readonly string[], dialedUrl: string, tls: Settings): boolean {
	if (!listenUrls.every(isSecureUrl)) {
		return true;
	}
	return isSecureUrl(dialedUrl) && tls !== null && !(tls.requiresCertificate && tls.isSelfSigned);
}
