/** Routes the requests to a bucket or to STS through the proxy that the environment names. Node's `fetch` ignores those variables by default. */
import { fetchOptions } from '../../../net/http1/client.ts';
import { proxyFor } from '../../../net/http1/proxy-environment.ts';
import type { Environment } from './credentials.ts';
import { TargetError } from './error.ts';

/** Kept so that connections are reused. A process has only one proxy. */
let current: { readonly proxy: string | null; readonly options: RequestInit } | null = null;

/** Returns the options to add to a `fetch` of `url`. The error omits the value of the variable, because the value may contain a password. */
export function proxyOptions(url: URL, environment: Environment): RequestInit {
	const proxy = proxyFor(url, environment);
	if (current === null || current.proxy !== proxy) {
		if (proxy !== null && (!/^https?:/i.test(proxy) || !URL.canParse(proxy))) {
			throw new TargetError('settings', `HTTPS_PROXY must be an http:// or https:// URL, unless NO_PROXY lists ${url.hostname}`);
		}
		current = { proxy, options: fetchOptions(proxy === null ? null : new URL(proxy)) };
	}
	return current.options;
}
