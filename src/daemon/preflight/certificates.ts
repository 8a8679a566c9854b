/**
 * Prepares a member's certificates at startup. Configured files are validated before any data is touched, and self-signed certificates are generated
 * in the data directory. Each thread later reads the files itself.
 */

import type { Config } from '../../config/config.ts';
import { isSecured, type TlsSettings } from '../../config/settings/tls.ts';
import { httpsHostsOf } from '../../config/urls.ts';
import type { TlsMaterial } from '../../net/tls/tls-material.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';

export interface Certificates {
	readonly client: TlsMaterial | null;
	readonly peer: TlsMaterial | null;
	/** Must be called after logging has started. */
	watchExpiry(): void;
}

/** Generates the files for --auto-tls and --peer-auto-tls if needed, and returns the configuration with their paths. */
export async function ensureCertificates(config: Config): Promise<Config> {
	return {
		...config,
		clientTls: await ensure(config, config.clientTls, 'client', [
			...config.listenClientUrls,
			...config.listenClientHttpUrls,
			...config.listenMetricsUrls,
		]),
		peerTls: await ensure(config, config.peerTls, 'peer', config.listenPeerUrls),
	};
}

/** Throws FatalError for unusable files. Loads no TLS code if the member does not use TLS. */
export async function openCertificates({ clientTls, peerTls }: Config, logger: Logger): Promise<Certificates> {
	const [client, peer] = await Promise.all([open(clientTls, logger), open(peerTls, logger)]);
	const materials = [client, peer].filter((material) => material !== null);
	const watch = materials.length === 0 ? null : await import('../../net/tls/tls-material.ts');
	return {
		client,
		peer,
		watchExpiry: () => {
			for (const { settings } of materials.filter((material) => !material.current().hasAlternativeNames)) {
				logger.log('warn', 'certificate has no subject alternative name: most clients will reject it', { file: settings.certFile });
			}
			watch?.watchExpiry(materials, logger);
		},
	};
}

/** Tries a handshake with the files of each TLS port, and returns the failures. They are not fatal, because other members may trust other CAs. */
export async function handshakeFailures(config: Config, { client, peer }: Certificates): Promise<readonly string[]> {
	const attempt = async (material: TlsMaterial | null, urls: readonly string[]): Promise<string | null> =>
		material === null ? null : (await import('../../net/tls/trial-handshake.ts')).tryHandshake(material, httpsHostsOf(urls));
	const failures = [await attempt(client, config.advertiseClientUrls), await attempt(peer, config.initialAdvertisePeerUrls)];
	return failures.filter((failure) => failure !== null);
}

/** Must be called after logging has started. The warnings about expiry are repeated daily. */
export async function logCertificateWarnings(config: Config, certificates: Certificates, logger: Logger): Promise<void> {
	certificates.watchExpiry();
	for (const error of await handshakeFailures(config, certificates)) {
		logger.log('warn', "a TLS handshake with this member's own files failed", { error });
	}
}

async function ensure(config: Config, settings: TlsSettings, use: 'client' | 'peer', urls: readonly string[]): Promise<TlsSettings> {
	if (!settings.isSelfSigned) {
		return settings;
	}
	const { ensureOwnCertificate } = await import('../../net/tls/own-certificates.ts');
	return { ...settings, ...(await ensureOwnCertificate({ dataDir: config.dataDir, use, urls, years: config.selfSignedCertValidity })) };
}

async function open(settings: TlsSettings, logger: Logger): Promise<TlsMaterial | null> {
	if (!isSecured(settings)) {
		return null;
	}
	const { TlsMaterial: Material } = await import('../../net/tls/tls-material.ts');
	return Material.open(settings, logger);
}
