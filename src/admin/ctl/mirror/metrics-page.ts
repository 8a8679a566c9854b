/** Serves a mirror's Prometheus metrics (/metrics) and /health on a separate address. */
import { createServer, type Server } from 'node:http';
import { EXIT, Failure } from '../../../base/arguments/failure.ts';
import { counter, gauge } from '../../../base/metric.ts';
import { formatMetricsPage } from '../../../base/metric-page.ts';
import { enableKeepAlive } from '../../../net/tcp-options.ts';
import type { MirrorFigures } from './mirror.ts';

export async function serveMetrics(address: string, figures: () => MirrorFigures): Promise<Server> {
	const { hostname, port } = parseAddress(address);
	const server = createServer((request, response) => {
		const isKnown = request.url === '/metrics' || request.url === '/health';
		const text = request.url === '/metrics' ? metricsText(figures()) : isKnown ? '{"health":"true"}\n' : 'not found\n';
		response.writeHead(isKnown ? 200 : 404, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }).end(text);
	});
	server.on('connection', enableKeepAlive).unref();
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

function metricsText({ revision, revisions, seconds, isFollowing, changes, transactions, comparisons }: MirrorFigures): string {
	const following = '1 while the mirror is streaming changes from the source, 0 while it is verifying, comparing keys or reconnecting.';
	const metrics = [
		gauge('quorate_mirror_revision', 'Source revision up to which the destination is complete.', revision),
		gauge('quorate_mirror_behind_revisions', 'Number of source revisions that the destination lacks.', revisions),
		gauge('quorate_mirror_behind_seconds', 'Age of the oldest revision that the destination lacks, or 0 if it is up to date.', seconds),
		gauge('quorate_mirror_following', following, Number(isFollowing)),
		counter('quorate_mirror_changes_total', 'Keys put and deleted in the destination.', changes),
		counter('quorate_mirror_transactions_total', 'Transactions committed in the destination.', transactions),
		counter('quorate_mirror_comparisons_total', 'Full key comparisons between the source and the destination.', comparisons),
	];
	return formatMetricsPage([metrics]);
}
