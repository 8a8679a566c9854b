/** GET /metrics in the Prometheus text format. API workers get the page from the main thread, which renders it (runtime/metrics-page.ts). */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { constants, gzip } from 'node:zlib';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { gauge, type Metric } from '../../base/metric.ts';
import type { MetricsScope } from '../../base/shown-metrics.ts';
import type { HttpRoute } from './router.ts';

const CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** Accepts any method, as etcd does, because uptime checks use HEAD. `scrape` never rejects. It stays pending if the member has stopped. */
export function metricsRoute(scrape: (scope: MetricsScope) => Promise<string>): HttpRoute {
	return {
		path: '/metrics',
		handle: (request, response) => {
			request.resume();
			void scrape('all').then((page) => sendGzipped(request, response, CONTENT_TYPE, page));
		},
	};
}

/** When one of this member's certificates expires, and which port uses it. */
export interface CertificateExpiry {
	readonly endpoint: 'client' | 'peer';
	/** Unix time in milliseconds. */
	readonly notAfter: number;
}

/** All workers report the same certificates, so their values are merged with `max`. */
export function expiryMetrics(certificates: readonly CertificateExpiry[]): readonly Metric[] {
	const values = certificates.map(({ endpoint, notAfter }) => ({ labels: { endpoint }, value: Math.floor(notAfter / MILLISECONDS_PER_SECOND) }));
	const help = "When this member's certificates expire, in Unix seconds.";
	return values.length === 0 ? [] : [gauge('quorate_certificate_expiry_timestamp_seconds', help, values, 'max')];
}

/** `option` names a key pair, a CA file or a revocation list. */
export function tlsFileMetrics(files: readonly { readonly option: string; readonly isUnusable: boolean }[]): readonly Metric[] {
	const values = files.map(({ option, isUnusable }) => ({ labels: { option }, value: Number(isUnusable) }));
	const help = '1 if a TLS file has changed and cannot be used, so that its previous content still applies.';
	return values.length === 0 ? [] : [gauge('quorate_certificate_file_unusable', help, values, 'max')];
}

/** Compresses on another thread if the client accepts gzip. The page is about 250 kB and is scraped every few seconds. */
function sendGzipped(request: IncomingMessage, response: ServerResponse, contentType: string, text: string): void {
	const send = (body: string | Buffer, encoding: { readonly 'Content-Encoding'?: 'gzip' }): void => {
		response.writeHead(200, { 'Content-Type': contentType, ...encoding, 'Content-Length': Buffer.byteLength(body) }).end(body);
	};
	if (!acceptsGzip(String(request.headers['accept-encoding'] ?? ''))) {
		send(text, {});
		return;
	}
	gzip(text, { level: constants.Z_BEST_SPEED }, (error, compressed) => {
		if (error === null) {
			send(compressed, { 'Content-Encoding': 'gzip' });
		} else {
			send(text, {});
		}
	});
}

/** A weight of 0 means "not acceptable" (RFC 9110, 12.5.3). */
function acceptsGzip(accepted: string): boolean {
	return accepted.split(',').some((each) => {
		const [coding = '', ...parameters] = each.split(';').map((part) => part.trim().toLowerCase());
		return (coding === 'gzip' || coding === '*') && !parameters.some((parameter) => /^q=0(\.0*)?$/.test(parameter));
	});
}
