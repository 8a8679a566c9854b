/**
 * Loads and hot-reloads certificates, keys, CAs and revocation lists (CRLs). As in etcd, the files are checked before each handshake, so rotation
 * needs no restart and does not affect open connections. If the new files are unusable, the error is logged and the old ones stay in use.
 */
import { constants, X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import {
	type ConnectionOptions,
	checkServerIdentity,
	createSecureContext,
	type DetailedPeerCertificate,
	getCACertificates,
	type PeerCertificate,
	type SecureContext,
	type SecureContextOptions,
} from 'node:tls';
import { MILLISECONDS_PER_DAY } from '../../base/duration.ts';
import { FatalError } from '../../base/exit-codes.ts';
import { reasonOf } from '../../base/reason.ts';
import { isSecured, type TlsSettings } from '../../config/settings/tls.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { TrustAnchors } from '../trust/anchors.ts';
import { withSystemCas } from '../trust/system-cas.ts';
import { NO_ALTERNATIVE_NAME, refusalOfChain } from './certificate-rules.ts';
import { cleanPem, type PemBlock, readPem } from './lenient-pem.ts';

export interface LoadedTls {
	/** For listeners. */
	readonly server: SecureContextOptions;
	/** For dialing. */
	readonly dial: SecureContext;
	/** The certificates of the CA file. */
	readonly anchors: TrustAnchors;
	readonly revoked: ReadonlySet<string>;
	/** The earliest expiry of our certificates, in Unix milliseconds. */
	readonly notAfter: number;
	readonly hasAlternativeNames: boolean;
}

type ReadRevoked = (file: Uint8Array) => ReadonlySet<string>;

/** The first byte of a certificate or key in DER. */
const DER_SEQUENCE = 0x30;
const FILE_BYTES_MAX = 4 * 2 ** 20;
/** As in Go, the TLS 1.3 cipher suites are not configurable. All of them are secure. */
const TLS13_CIPHERS = ['TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256'];

/** An unusable file. The message starts with the option that names it. */
class TlsFileError extends Error {
	override readonly name = 'TlsFileError';
}

const EXPIRY_WARNING_DAYS = 30;
const NO_REVOCATIONS: ReadRevoked = () => new Set();

export class TlsMaterial {
	readonly settings: TlsSettings;
	readonly #readRevoked: ReadRevoked;
	readonly #logger: Logger;
	#stamp: string;
	#loaded: LoadedTls;

	/** Throws FatalError if the files cannot be used. */
	static async open(settings: TlsSettings, logger: Logger): Promise<TlsMaterial> {
		const readRevoked = settings.crlFile === '' ? NO_REVOCATIONS : (await import('./x509-library.ts')).readRevokedSerials;
		try {
			return new TlsMaterial(settings, readRevoked, logger);
		} catch (error) {
			throw error instanceof TlsFileError ? new FatalError('bad_config', error.message, { cause: error }) : error;
		}
	}

	/** Returns null if no certificate is configured. */
	static async openIfSecured(settings: TlsSettings, logger: Logger): Promise<TlsMaterial | null> {
		return isSecured(settings) ? TlsMaterial.open(settings, logger) : null;
	}

	private constructor(settings: TlsSettings, readRevoked: ReadRevoked, logger: Logger) {
		this.settings = settings;
		this.#readRevoked = readRevoked;
		this.#logger = logger;
		this.#stamp = stampOf(settings);
		this.#loaded = loadTls(settings, readRevoked);
	}

	/** Returns the same object until a file changes. */
	current(): LoadedTls {
		const stamp = stampOf(this.settings);
		if (stamp !== this.#stamp) {
			this.#stamp = stamp;
			this.#reload();
		}
		return this.#loaded;
	}

	#reload(): void {
		const { certFile } = this.settings;
		try {
			this.#loaded = loadTls(this.settings, this.#readRevoked);
			this.#logger.log('info', 'reloaded changed TLS files', { certFile });
		} catch (error) {
			if (!(error instanceof TlsFileError)) {
				throw error;
			}
			this.#logger.log('error', 'cannot use the changed TLS files; keeping the previous ones', { error: error.message });
		}
	}
}

/** Logs a warning, at startup and then daily, for each of our certificates that has expired or expires within 30 days. */
export function watchExpiry(materials: readonly TlsMaterial[], logger: Logger): void {
	// The client and peer ports may share one file.
	const byFile = new Map(materials.map((material) => [material.settings.certFile, material]));
	const check = (): void => {
		for (const material of byFile.values()) {
			warnOfExpiry(material, Date.now(), logger);
		}
	};
	check();
	if (materials.length > 0) {
		setInterval(check, MILLISECONDS_PER_DAY).unref();
	}
}

/** `now` is in Unix milliseconds. */
export function warnOfExpiry(material: TlsMaterial, now: number, logger: Logger): void {
	const { notAfter } = material.current();
	const days = Math.floor((notAfter - now) / MILLISECONDS_PER_DAY);
	if (days < EXPIRY_WARNING_DAYS) {
		const message = notAfter <= now ? 'a certificate has expired' : 'a certificate will expire soon';
		logger.log('warn', message, { file: material.settings.certFile, 'not-after': new Date(notAfter).toISOString(), days });
	}
}

/** Returns a string that changes whenever any of the TLS files changes. */
function stampOf({ certFile, keyFile, dialCertFile, dialKeyFile, trustedCaFile, crlFile }: TlsSettings): string {
	const paths = [certFile, keyFile, dialCertFile, dialKeyFile, trustedCaFile, crlFile].filter((path) => path !== '');
	return paths.map(stampOfFile).join(' ');
}

/** Throws TlsFileError if any file is invalid or the files do not match each other. */
function loadTls(settings: TlsSettings, readRevoked: ReadRevoked): LoadedTls {
	const { prefix, certFile, keyFile, trustedCaFile, crlFile } = settings;
	const cert = readOption(`--${prefix}cert-file`, certFile);
	const key = readKey(`--${prefix}key-file`, keyFile);
	const ca = trustedCaFile === '' ? systemAuthorities(settings) : readOption(`--${prefix}trusted-ca-file`, trustedCaFile);
	if (ca instanceof Buffer) {
		certificatesIn(`--${prefix}trusted-ca-file`, trustedCaFile, ca);
	}
	const own = certificatesIn(`--${prefix}cert-file`, certFile, cert);
	const server = { ...contextRules(settings), cert, key, ...(ca === null ? {} : { ca }) };
	checkPair(`--${prefix}cert-file and --${prefix}key-file`, certFile, server);
	const dial = dialContext(settings, server);
	const crlOption = `--${prefix === '' ? 'client-' : prefix}crl-file`;
	const revoked = crlFile === '' ? new Set<string>() : withFileContext(crlOption, crlFile, () => readRevoked(readOption(crlOption, crlFile)));
	return {
		server,
		dial,
		anchors: new TrustAnchors(ca instanceof Buffer ? ca : []),
		revoked,
		notAfter: Math.min(...own.map(({ validTo }) => Date.parse(validTo))),
		hasAlternativeNames: own[0]?.subjectAltName !== undefined,
	};
}

/** Returns the CAs to trust if none is configured. As in etcd, client certificates are verified against the system's CAs or SSL_CERT_FILE. */
function systemAuthorities({ requiresCertificate }: TlsSettings): string[] | null {
	return requiresCertificate ? getCACertificates('system') : null;
}

/** Session resumption is disabled if client certificates are required, because a resumed session is not verified again. */
function contextRules({ requiresCertificate, minVersion, maxVersion, ciphers }: TlsSettings): SecureContextOptions {
	return {
		minVersion,
		maxVersion,
		honorCipherOrder: true,
		secureOptions: constants.SSL_OP_NO_RENEGOTIATION | (requiresCertificate ? constants.SSL_OP_NO_TICKET : 0),
		...(ciphers.length === 0 ? {} : { ciphers: [...TLS13_CIPHERS, ...ciphers].join(':') }),
	};
}

function dialContext(settings: TlsSettings, server: SecureContextOptions): SecureContext {
	const { prefix, dialCertFile, dialKeyFile, isSelfSigned } = settings;
	const trusting = isSelfSigned ? server : withSystemCas(server);
	if (dialCertFile === '') {
		return createSecureContext(trusting);
	}
	const cert = readOption(`--${prefix}client-cert-file`, dialCertFile);
	const key = readKey(`--${prefix}client-key-file`, dialKeyFile);
	return checkPair(`--${prefix}client-cert-file and --${prefix}client-key-file`, dialCertFile, { ...trusting, cert, key });
}

function checkPair(options: string, path: string, context: SecureContextOptions): SecureContext {
	return withFileContext(options, path, () => createSecureContext(context));
}

function certificatesIn(option: string, path: string, bytes: Buffer): readonly X509Certificate[] {
	const blocks = readPem(bytes);
	const pems = blocks.filter(({ label }) => label === 'CERTIFICATE');
	if (pems.length === 0) {
		throw new TlsFileError(`${option}: ${path} contains no PEM certificate${contentHint(blocks, bytes)}`);
	}
	return withFileContext(option, path, () => pems.map(({ text }) => new X509Certificate(text)));
}

function readKey(option: string, path: string): Buffer {
	const bytes = readOption(option, path);
	const blocks = readPem(bytes);
	const key = blocks.find(({ label }) => label.endsWith('PRIVATE KEY'));
	if (key === undefined) {
		throw new TlsFileError(`${option}: ${path} contains no PEM private key${contentHint(blocks, bytes)}`);
	}
	if (key.isEncrypted) {
		throw new TlsFileError(`${option}: ${path} must not be protected by a passphrase; remove it with: openssl pkey -in ${path} -out FILE`);
	}
	return bytes;
}

function contentHint(blocks: readonly PemBlock[], bytes: Buffer): string {
	if (blocks.length > 0) {
		return `, only ${[...new Set(blocks.map(({ label }) => label))].join(' and ')}`;
	}
	return bytes[0] === DER_SEQUENCE ? '; it appears to be DER, which openssl x509 -inform der (or openssl pkey, for keys) converts to PEM' : '';
}

function readOption(option: string, path: string): Buffer {
	const bytes = withFileContext(option, path, () => readFileSync(path));
	if (bytes.length > FILE_BYTES_MAX) {
		throw new TlsFileError(`${option}: ${path} has ${bytes.length} bytes, but the limit is ${FILE_BYTES_MAX}`);
	}
	return cleanPem(bytes);
}

function withFileContext<T>(option: string, path: string, work: () => T): T {
	try {
		return work();
	} catch (error) {
		if (error instanceof TlsFileError) {
			throw error;
		}
		throw new TlsFileError(`${option}: cannot use ${path}: ${reasonOf(error)}`, { cause: error });
	}
}

function stampOfFile(path: string): string {
	try {
		const { ino, size, mtimeMs, ctimeMs } = statSync(path);
		return `${ino}/${size}/${mtimeMs}/${ctimeMs}`;
	} catch (error) {
		// The next attempt to read the file reports the error.
		return String(error);
	}
}

/** Must be rebuilt for each connection, because the TLS files may have changed. */
type DialOptions = Pick<ConnectionOptions, 'secureContext' | 'rejectUnauthorized' | 'checkServerIdentity'> & {
	readonly anchors: TrustAnchors | null;
};

/**
 * TLS options for dialing another member. This member presents its own certificate. The peer's certificate must be signed by a trusted CA, have an
 * allowed name, and match the dialed host. It must not be revoked.
 */
export function dialOptions(material: TlsMaterial): DialOptions {
	const { settings } = material;
	const { dial, revoked, anchors } = material.current();
	return {
		secureContext: dial,
		anchors: settings.trustedCaFile === '' ? null : anchors,
		// Self-signed certificates do not prove a member's identity, so they are not verified.
		rejectUnauthorized: !settings.isSelfSigned,
		checkServerIdentity: (host, certificate) => {
			const refusal = checkHasSan(certificate) ?? refusalOfChain(certificate as DetailedPeerCertificate, settings, revoked);
			return refusal === null ? checkServerIdentity(host, certificate) : new Error(refusal);
		},
	};
}

/** Requires a subject alternative name. Otherwise Node would fall back to matching the common name, which other TLS clients no longer do. */
function checkHasSan({ subjectaltname }: PeerCertificate): string | null {
	return subjectaltname === undefined ? NO_ALTERNATIVE_NAME : null;
}
