/** Routes the requests to a bucket or to STS through the proxy that the environment names. Node's `fetch` ignores those variables by default. */
import { proxyFetchOptions } from '../../../net/http1/client.ts';
import { proxyFor } from '../../../net/http1/proxy-environment.ts';
import type { Environment } from './credentials.ts';
import { TargetError } from './error.ts';

/** Kept so that connections are reused. A process has only one proxy. */
let current: { readonly proxy: string; readonly options: RequestInit } | null = null;

/** Returns the options to add to a `fetch` of `url`. The error omits the value of the variable, because the value may contain a password. */
export function proxyOptions(url: URL, environment: Environment): RequestInit {
	const proxy = proxyFor(url, environment);
	if (proxy === null) {
		return {};
	}
	if (current?.proxy !== proxy) {
		if (!/^https?:/i.test(proxy) || !URL.canParse(proxy)) {
			throw new TargetError('settings', `HTTPS_PROXY must be an http:// or https:// URL, unless NO_PROXY lists ${url.hostname}`);
		}
		current = { proxy, options: proxyFetchOptions(new URL(proxy)) };
	}
	return current.options;
}
