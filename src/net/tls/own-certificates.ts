/** Implements --auto-tls and --peer-auto-tls: a self-signed certificate for the listen hosts, kept in the data directory until it expires. */
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FatalError } from '../../base/exit-codes.ts';
import { reasonOf } from '../../base/reason.ts';
import { ensureDirectory, replaceFile } from '../../storage/fs/durable-files.ts';
import { validFor } from './authority.ts';

export interface OwnCertificateOptions {
	readonly dataDir: string;
	readonly use: 'client' | 'peer';
	/** Listen URLs. */
	readonly urls: readonly string[];
	readonly years: number;
}

/** Returns the paths of the certificate and its key. As in etcd, they are in fixtures/client or fixtures/peer. */
export async function ensureOwnCertificate(options: OwnCertificateOptions): Promise<{ readonly certFile: string; readonly keyFile: string }> {
	const directory = join(options.dataDir, 'fixtures', options.use);
	const files = { certFile: join(directory, 'cert.pem'), keyFile: join(directory, 'key.pem') };
	try {
		if (!isStillValid(files.certFile, files.keyFile)) {
			const { makeSelfSigned } = await import('./x509-library.ts');
			const made = await makeSelfSigned({
				commonName: 'quorate',
				hosts: hostsOf(options.urls),
				purposes: ['server', 'client'],
				...validFor(options.years),
			});
			ensureDirectory(directory);
			replaceFile(files.keyFile, Buffer.from(made.key));
			replaceFile(files.certFile, Buffer.from(made.certificate));
		}
	} catch (error) {
		const why = reasonOf(error);
		throw new FatalError('data_dir_unusable', `${directory}: cannot store the certificate for --auto-tls: ${why}`, { cause: error });
	}
	return files;
}

function isStillValid(certFile: string, keyFile: string): boolean {
	return existsSync(certFile) && existsSync(keyFile) && Date.parse(new X509Certificate(readFileSync(certFile)).validTo) > Date.now();
}

/** Returns the hosts of the listen URLs, or localhost if there are only Unix sockets. TLS clients use that name for a Unix socket. */
function hostsOf(urls: readonly string[]): readonly string[] {
	const hosts = [...new Set(urls.filter((url) => url.startsWith('http')).map((url) => new URL(url).hostname.replace(/^\[(.*)\]$/, '$1')))];
	return hosts.length === 0 ? ['localhost'] : hosts;
}
