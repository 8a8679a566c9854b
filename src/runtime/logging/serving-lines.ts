/** The lines that a member logs when it is ready. The messages are copied from etcd, because start scripts and test containers wait for them. */
import type { Logger } from '../../protocol/interfaces/logger.ts';

interface ClientUrls {
	readonly listenClientUrls: readonly string[];
	readonly listenClientHttpUrls: readonly string[];
	readonly advertiseClientUrls: readonly string[];
}

export const READY = 'ready to serve client requests';
export const SERVING_SECURELY = 'serving client traffic securely';
export const SERVING_INSECURELY = 'serving client traffic insecurely; this is strongly discouraged!';

const WILDCARD_HOST = /\/\/(0\.0\.0\.0|\[::\])?(?=:\d+$)/;

export function logReady(urls: ClientUrls, logger: Logger): void {
	const { listenClientUrls, listenClientHttpUrls } = urls;
	const dashboardUrl = dashboardUrlOf(urls);
	logger.log('info', READY, { clientUrls: listenClientUrls, ...(dashboardUrl === null ? {} : { dashboardUrl }) });
	logger.log('info', 'grpc service status changed', { service: '', status: 'SERVING' });
	if (hasEphemeralPort(urls)) {
		return;
	}
	for (const url of listenClientUrls) {
		logServing({ traffic: listenClientHttpUrls.length === 0 ? 'grpc+http' : 'grpc', url }, logger);
	}
	for (const url of listenClientHttpUrls) {
		logServing({ traffic: 'http', url }, logger);
	}
}

/** True if the kernel chooses a client port. Only the API worker knows that port, so the worker must call `logServing`. */
export function hasEphemeralPort({ listenClientUrls, listenClientHttpUrls }: ClientUrls): boolean {
	return [...listenClientUrls, ...listenClientHttpUrls].some((url) => url.startsWith('http') && url.endsWith(':0'));
}

export function logServing({ traffic, url }: { readonly traffic: string; readonly url: string }, logger: Logger): void {
	const message = /^(https|unixs):/.test(url) ? SERVING_SECURELY : SERVING_INSECURELY;
	logger.log('info', message, { traffic, address: url.replace(/^\w+:\/\//, '') });
}

/** Returns null if HTTP is served only on Unix sockets or ephemeral ports. */
function dashboardUrlOf({ listenClientUrls, listenClientHttpUrls, advertiseClientUrls }: ClientUrls): string | null {
	const httpUrls = listenClientHttpUrls.length > 0 ? listenClientHttpUrls : listenClientUrls;
	const listening = httpUrls.find((url) => url.startsWith('http') && !url.endsWith(':0'));
	if (listening === undefined) {
		return null;
	}
	// A browser cannot open a wildcard address. An advertised URL is the best substitute, because a certificate is valid for its host.
	const advertised = WILDCARD_HOST.test(listening) ? advertiseClientUrls.find((url) => withoutHost(url) === withoutHost(listening)) : undefined;
	return `${(advertised ?? listening).replace(WILDCARD_HOST, '//localhost')}/dashboard/`;
}

function withoutHost(url: string): string {
	return url.replace(/\/\/.*:/, '//:');
}
