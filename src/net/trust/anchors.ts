/**
 * Verifies a chain as etcd does, for which every certificate in a CA file is a trust anchor. This is the second verification, for chains that OpenSSL
 * has rejected. It starts from nothing and never consults OpenSSL's error code, because one error can hide another.
 */

import { X509Certificate } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';
import { orNull, reasonOf } from '../../base/reason.ts';
import { type Certificate, readCertificate } from './certificate-fields.ts';
import { maySign, nameOf, type Purpose, refusalOfPath } from './chain-rules.ts';
import { certificateFromDer, certificateFromPem } from './der-certificate.ts';
import { PEM_CERTIFICATE } from './system-cas.ts';

interface Search {
	readonly leaf: Certificate;
	readonly intermediates: readonly Certificate[];
	signaturesLeft: number;
}

export const CHAIN_MAX = 16;
/** Go's limit for one verification. */
const SIGNATURES_MAX = 100;

export class TrustAnchors {
	readonly #pem: SecureContextOptions['ca'];
	#parsed: readonly Certificate[] | null = null;

	/** The certificates are parsed on first use, which most deployments never reach. */
	constructor(pem: SecureContextOptions['ca']) {
		this.#pem = pem;
	}

	/** `presented` is what the other side has sent, starting with its own certificate. Returns the reason for rejecting it, or null. */
	refusalOf(presented: readonly (X509Certificate | Buffer)[], purpose: Purpose): string | null {
		if (presented.length > CHAIN_MAX) {
			return `the chain has more than ${CHAIN_MAX} certificates`;
		}
		try {
			const [leaf, ...intermediates] = presented.map((each) => readCertificate(each instanceof X509Certificate ? each : certificateFromDer(each)));
			return leaf === undefined ? 'the certificate is missing' : this.#verify({ leaf, intermediates, signaturesLeft: SIGNATURES_MAX }, purpose);
		} catch (error) {
			return `a certificate in the chain is malformed: ${reasonOf(error)}`;
		}
	}

	#verify(search: Search, purpose: Purpose): string | null {
		const { leaf } = search;
		this.#parsed ??= parseAnchors(this.#pem);
		if (this.#parsed.some(({ x509 }) => x509.raw.equals(leaf.x509.raw))) {
			return refusalOfPath([leaf], purpose);
		}
		const refusals = this.#parsed.flatMap((anchor) => [...signedChains([anchor], search)]).map((chain) => refusalOfPath(chain, purpose));
		if (refusals.includes(null)) {
			return null;
		}
		return refusals[0] ?? `no chain of valid signatures leads to a trusted CA from the issuer ${nameOf(leaf.x509.issuer)}`;
	}
}

/** A malformed certificate is not an anchor. */
function parseAnchors(pem: SecureContextOptions['ca']): readonly Certificate[] {
	const blocks = [pem ?? []].flat().flatMap((file) => Buffer.from(file).toString('latin1').match(PEM_CERTIFICATE) ?? []);
	return blocks.flatMap((block) => orNull(() => readCertificate(certificateFromPem(block))) ?? []);
}

/** Extends a chain downward to the leaf. In this direction, an untrusted client cannot choose an expensive key for a signature check. */
function* signedChains(chain: readonly [Certificate, ...Certificate[]], search: Search): Iterable<readonly Certificate[]> {
	const [parent] = chain;
	// The holder of any leaf could otherwise add CAs with expensive keys or constraints. The leaf is still tried, for a precise error message.
	const intermediates = maySign(parent, chain.length === 1) ? search.intermediates : [];
	for (const child of [search.leaf, ...intermediates]) {
		const isLoop = chain.some(({ subject, key }) => subject === child.subject && key === child.key);
		if (child.issuer !== parent.subject || isLoop || search.signaturesLeft === 0) {
			continue;
		}
		search.signaturesLeft--;
		if (child.x509.verify(parent.x509.publicKey)) {
			yield* child === search.leaf ? [[child, ...chain]] : signedChains([child, ...chain], search);
		}
	}
}
