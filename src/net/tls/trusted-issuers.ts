/** Finds the CAs above a certificate among a listener's trusted CAs. It checks each signature, and never uses a CA that the client has sent. */
import { X509Certificate } from 'node:crypto';
import { CHAIN_MAX } from '../trust/anchors.ts';

export class TrustedIssuers {
	readonly #pems: readonly string[];
	#parsed: readonly X509Certificate[] | null = null;

	/** The CAs are parsed on first use, because the system has over a hundred. */
	constructor(pems: readonly string[]) {
		this.#pems = pems;
	}

	/** Returns the certificate's issuer, then that CA's issuer, and so on. `now` is in Unix milliseconds. */
	above(certificate: X509Certificate, now: number): readonly X509Certificate[] {
		this.#parsed ??= this.#pems.map((pem) => new X509Certificate(pem));
		const current = this.#parsed.filter(({ validFrom, validTo }) => Date.parse(validFrom) <= now && now <= Date.parse(validTo));
		const issuers: X509Certificate[] = [];
		while (issuers.length < CHAIN_MAX) {
			const child = issuers.at(-1) ?? certificate;
			const issuer = child.checkIssued(child) ? undefined : current.find((each) => isIssuedBy(child, each));
			if (issuer === undefined || issuers.includes(issuer)) {
				break;
			}
			issuers.push(issuer);
		}
		return issuers;
	}
}

/** Verifies the signature, not just the issuer name. */
export function isIssuedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
	return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
}
