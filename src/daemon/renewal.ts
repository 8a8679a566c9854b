/**
 * --renew-certificates: periodically checks a running member's certificates, and replaces those with less than a third of their lifetime left. The
 * private key is kept, so only the certificate file changes. Listeners reload that file on the next connection.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { backoffMs } from '../base/duration.ts';
import { gauge, type Metric } from '../base/metric.ts';
import { reasonOf } from '../base/reason.ts';
import type { Config } from '../config/config.ts';
import type { PeerTls } from '../net/peers/http-client.ts';
import { requestRenewal } from '../net/peers/renewals.ts';
import { isRenewalDue, renew, renewSelfSigned } from '../net/tls/authority.ts';
import { readPem } from '../net/tls/lenient-pem.ts';
import type { Logger } from '../protocol/interfaces/logger.ts';
import type { Self } from '../runtime/threads/control.ts';
import { replaceCertificate } from './certificate-file.ts';

export interface RenewalPorts {
	readonly tls: PeerTls;
	readonly logger: Logger;
}

interface Renewable {
	readonly endpoint: 'client' | 'peer';
	readonly file: string;
	/** The key file of a self-signed certificate, or null if a CA issued it. */
	readonly ownKey: string | null;
	/** Failures since the last success. */
	failures: number;
}

const CHECK_MILLISECONDS = 3_600_000;
/** The first retry delay is short, because the other members may just be starting. The delay doubles with each failure. */
const RETRY_MILLISECONDS = 5_000;

export class CertificateRenewal {
	readonly #config: Config;
	readonly #self: Self;
	readonly #ports: RenewalPorts;
	readonly #renewables: readonly Renewable[];

	constructor(config: Config, self: Self, ports: RenewalPorts) {
		this.#config = config;
		this.#self = self;
		this.#ports = ports;
		const { clientTls, peerTls } = config;
		const files = [
			{ endpoint: 'peer', file: peerTls.certFile, ownKey: peerTls.isSelfSigned ? peerTls.keyFile : null },
			{ endpoint: 'peer', file: peerTls.dialCertFile, ownKey: null },
			{ endpoint: 'client', file: clientTls.certFile, ownKey: clientTls.isSelfSigned ? clientTls.keyFile : null },
		] as const;
		// Both ports may use the same file.
		this.#renewables = files
			.filter(({ file }, i) => file !== '' && files.findIndex((other) => other.file === file) === i)
			.map((each) => ({ ...each, failures: 0 }));
	}

	/** Renews the certificates that are due and schedules the next check. Must first be called after the member has started. */
	async check(): Promise<void> {
		for (const renewable of this.#renewables) {
			await this.#renewIfDue(renewable);
		}
		const failures = Math.max(0, ...this.#renewables.map((each) => each.failures));
		const pause = failures === 0 ? CHECK_MILLISECONDS : backoffMs(failures - 1, { firstMs: RETRY_MILLISECONDS, maxMs: CHECK_MILLISECONDS });
		setTimeout(() => void this.check(), pause).unref();
	}

	metrics(): readonly Metric[] {
		const endpoints = new Set(this.#renewables.map(({ endpoint }) => endpoint));
		const values = [...endpoints].map((endpoint) => {
			const own = this.#renewables.filter((each) => each.endpoint === endpoint);
			return { labels: { endpoint }, value: Math.max(...own.map(({ failures }) => failures)) };
		});
		const help = 'Failed attempts to renew a certificate since the last success.';
		return [gauge('quorate_certificate_renewal_failures', help, values, 'max')];
	}

	async #renewIfDue(renewable: Renewable): Promise<void> {
		const { file } = renewable;
		const { logger } = this.#ports;
		try {
			const old = readPem(readFileSync(file)).find(({ label }) => label === 'CERTIFICATE')?.text ?? '';
			if (!isRenewalDue(new X509Certificate(old), Date.now())) {
				renewable.failures = 0;
				return;
			}
			const { ownKey } = renewable;
			const renewed = await (ownKey === null ? this.#renew(old) : renewSelfSigned(old, ownKey));
			const { publicKey, validTo } = new X509Certificate(renewed);
			if (!publicKey.equals(new X509Certificate(old).publicKey)) {
				throw new Error('the new certificate is for a different key');
			}
			replaceCertificate(file, renewed);
			renewable.failures = 0;
			logger.log('info', 'renewed a certificate', { file, 'not-after': new Date(validTo).toISOString() });
		} catch (error) {
			renewable.failures += 1;
			const { failures } = renewable;
			logger.log('warn', 'failed to renew a certificate', { file, failures, error: reasonOf(error) });
		}
	}

	#renew(certificate: string): Promise<string> {
		const { pkiDir, initialAdvertisePeerUrls, initialCluster } = this.#config;
		if (pkiDir !== '') {
			return renew(pkiDir, certificate);
		}
		const { clusterId, memberId: selfId } = this.#self;
		const urls = [...new Set([...initialAdvertisePeerUrls, ...initialCluster.flatMap((member) => member.urls)])];
		return requestRenewal(certificate, { clusterId, selfId, urls, tls: this.#ports.tls });
	}
}
