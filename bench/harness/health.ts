/** Waits for a server's health endpoint, with or without mutual TLS. */
import { readFileSync } from 'node:fs';
import { get as httpGet } from 'node:http';
import { get as httpsGet } from 'node:https';
import type { TlsFiles } from '../../test/support/loads/driver.ts';
import type { ServerProcess } from '../../test/support/processes/server-process.ts';

export function readTls({ ca, cert, key }: TlsFiles): Readonly<Record<keyof TlsFiles, Buffer>> {
	return { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) };
}

/** Waits until the URL returns 200. */
export function untilHealthy(server: ServerProcess, url: string, tls: TlsFiles | null): Promise<void> {
	const options = { agent: false, ...(tls && readTls(tls)) };
	const isHealthy = (): Promise<boolean> => {
		const request = (tls === null ? httpGet : httpsGet)(url, { ...options, signal: AbortSignal.timeout(2_000) });
		return new Promise((settle, fail) => request.on('response', (response) => settle(response.resume().statusCode === 200)).on('error', fail));
	};
	return server.until('ready', isHealthy, 100);
}
