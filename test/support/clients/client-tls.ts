/** The CA that a TLS client trusts and the certificate that it presents, as options for node:tls. */
export interface ClientTls {
	readonly ca: Buffer;
	readonly cert?: Buffer;
	readonly key?: Buffer;
}
