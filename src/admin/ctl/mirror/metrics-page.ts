/** Serves a mirror's Prometheus metrics (/metrics) and /health on a separate address. */
import { createServer, type Server } from 'node:http';
import { formatMetricHeader, formatSampleValue } from '../../../base/metric-line.ts';
import { EXIT, Failure } from '../failure.ts';
import type { MirrorFigures } from './mirror.ts';

type Row = readonly [name: string, type: 'gauge' | 'counter', help: string, value: (figures: MirrorFigures) => number];

const ROWS: readonly Row[] = [
	['quorate_mirror_revision', 'gauge', 'Source revision up to which the destination is complete.', ({ revision }) => revision],
	['quorate_mirror_behind_revisions', 'gauge', 'Number of source revisions that the destination lacks.', ({ revisions }) => revisions],
	[
		'quorate_mirror_behind_seconds',
		'gauge',
		'Age of the oldest revision that the destination lacks, or 0 if it is up to date.',
		({ seconds }) => seconds,
	],
	[
		'quorate_mirror_following',
		'gauge',
		'1 while the mirror is streaming changes from the source, 0 while it is verifying, comparing keys or reconnecting.',
		({ isFollowing }) => Number(isFollowing),
	],
	['quorate_mirror_changes_total', 'counter', 'Keys put and deleted in the destination.', ({ changes }) => changes],
	['quorate_mirror_transactions_total', 'counter', 'Transactions committed in the destination.', ({ transactions }) => transactions],
	['quorate_mirror_comparisons_total', 'counter', 'Full key comparisons between the source and the destination.', ({ comparisons }) => comparisons],
];

export async function serveMetrics(address: string, figures: () => MirrorFigures): Promise<Server> {
	const { hostname, port } = parseAddress(address);
	const server = createServer((request, response) => {
		const isKnown = request.url === '/metrics' || request.url === '/health';
		const text = request.url === '/metrics' ? metricsText(figures()) : isKnown ? '{"health":"true"}\n' : 'not found\n';
		response.writeHead(isKnown ? 200 : 404, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }).end(text);
	});
	server.unref();
	await new Promise<void>((resolve, reject) => {
		// Once the server is listening, errors such as EMFILE affect only one incoming connection and are ignored.
		server.on('error', (error) => reject(new Failure(EXIT.badArguments, `--listen-metrics-url=${address}: ${error.message}`)));
		// Without a host, Node listens on IPv4 and, if the machine has it, on IPv6.
		server.listen(port, hostname === '0.0.0.0' ? undefined : hostname, resolve);
	});
	return server;
}

function parseAddress(address: string): { readonly hostname: string; readonly port: number } {
	const url = URL.parse(address);
	if (url?.protocol !== 'http:' || url.port === '' || url.pathname !== '/') {
		throw new Failure(EXIT.badArguments, `--listen-metrics-url=${address}: must be http://HOST:PORT`);
	}
	return { hostname: url.hostname.replace(/^\[|\]$/g, ''), port: Number(url.port) };
}

function metricsText(figures: MirrorFigures): string {
	return ROWS.map(([name, type, help, value]) => `${formatMetricHeader(name, help, type)}${name} ${formatSampleValue(value(figures))}\n`).join('');
}
