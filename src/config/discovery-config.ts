/** Validates the discovery options, and selects one of four bootstrap methods: static, v2 discovery, v3 discovery or DNS SRV. */
import type { OptionName } from './options/table.ts';
import type { BrokenRule } from './setting.ts';
import { splitList, type Values } from './values.ts';

export type Discovery =
	/** Static bootstrap: --initial-cluster lists the members. */
	| { readonly kind: 'none' }
	/** v2 discovery through the token URL `url`. `proxy` is an HTTP proxy URL, or empty. */
	| { readonly kind: 'v2'; readonly url: string; readonly proxy: string }
	| ({ readonly kind: 'v3' } & V3Discovery)
	/** DNS SRV discovery. `suffix` is --discovery-srv-name and may be empty. If `servers` is empty, the system's resolvers are used. */
	| { readonly kind: 'srv'; readonly domain: string; readonly suffix: string; readonly servers: readonly string[] };

export interface V3Discovery {
	readonly token: string;
	/** URLs without a path. */
	readonly endpoints: readonly string[];
	readonly dialMs: number;
	readonly requestMs: number;
	readonly pollMs: number;
	readonly skipVerify: boolean;
	/** File paths, empty if not set. */
	readonly cert: string;
	readonly key: string;
	readonly ca: string;
	readonly user: string;
	/** The only secret in a configuration. It never leaves the main thread (daemon/serve.ts). */
	readonly password: string;
}

const DOMAIN = /^[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?(\.[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?)*\.?$/;
const DOMAIN_CHARACTERS_MAX = 200;

const CHECKS: Readonly<Partial<Record<OptionName, (values: Values) => BrokenRule | null>>> = {
	discovery: brokenV2,
	'discovery-token': brokenV3,
	'discovery-endpoints': brokenV3,
	'discovery-srv': brokenSrv,
};

/** Returns the first violated rule, or null. */
export function brokenDiscovery(values: Values): BrokenRule | null {
	const methods = methodsOf(values);
	if (methods.length > 1) {
		return { option: methods[1] as OptionName, rule: `cannot be combined with --${methods[0]}: use only one bootstrap method` };
	}
	const [method] = methods;
	if (method !== undefined && method !== 'initial-cluster' && method !== 'discovery-srv' && values['initial-cluster-state'] === 'existing') {
		return { option: method, rule: 'applies only to new clusters: with --initial-cluster-state=existing, use --initial-cluster' };
	}
	return method === undefined ? null : (CHECKS[method]?.(values) ?? null);
}

/** `values` must already be validated. */
export function discoveryOf(values: Values): Discovery {
	const [method] = methodsOf(values);
	switch (method) {
		case 'discovery':
			return { kind: 'v2', url: values.discovery.replace(/\/+$/, ''), proxy: values['discovery-proxy'] };
		case 'discovery-token':
		case 'discovery-endpoints':
			return { kind: 'v3', ...v3Of(values) };
		case 'discovery-srv': {
			const domain = values['discovery-srv'].replace(/\.$/, '');
			return { kind: 'srv', domain, suffix: values['discovery-srv-name'], servers: splitList(values['dns-servers']) };
		}
		default:
			return { kind: 'none' };
	}
}

/** The two options of v3 discovery count as one method. */
function methodsOf(values: Values): readonly OptionName[] {
	const v3 = values['discovery-token'] === '' ? 'discovery-endpoints' : 'discovery-token';
	return (['initial-cluster', 'discovery', v3, 'discovery-srv'] as const).filter((name) => values[name].length > 0);
}

function brokenV2(values: Values): BrokenRule | null {
	const url = parseHttp(values.discovery);
	if (url === null || url.search !== '' || url.hash !== '' || url.pathname.replaceAll('/', '') === '') {
		return { option: 'discovery', rule: 'must be a URL of the form http(s)://host:port/PATH/TOKEN' };
	}
	const proxy = parseHttp(values['discovery-proxy']);
	return values['discovery-proxy'] !== '' && proxy === null
		? { option: 'discovery-proxy', rule: 'must be a URL of the form http://host:port' }
		: null;
}

function brokenV3(values: Values): BrokenRule | null {
	if (values['discovery-token'] === '') {
		return { option: 'discovery-endpoints', rule: 'requires --discovery-token' };
	}
	if (values['discovery-endpoints'] === '') {
		return { option: 'discovery-token', rule: 'requires --discovery-endpoints' };
	}
	const wrong = splitList(values['discovery-endpoints']).find((part) => endpointUrl(part, true) === null);
	if (wrong !== undefined) {
		return {
			option: 'discovery-endpoints',
			rule: `must be a comma-separated list of host:port or http(s)://host:port (${JSON.stringify(wrong)} is invalid)`,
		};
	}
	if ((values['discovery-cert'] === '') !== (values['discovery-key'] === '')) {
		return {
			option: values['discovery-cert'] === '' ? 'discovery-key' : 'discovery-cert',
			rule: 'is incomplete: --discovery-cert and --discovery-key must be set together',
		};
	}
	return null;
}

function brokenSrv(values: Values): BrokenRule | null {
	const domain = values['discovery-srv'];
	if (!DOMAIN.test(domain) || domain.length > DOMAIN_CHARACTERS_MAX) {
		return { option: 'discovery-srv', rule: 'must be a domain, such as example.com' };
	}
	if (!/^[A-Za-z0-9-]{0,40}$/.test(values['discovery-srv-name'])) {
		return { option: 'discovery-srv-name', rule: 'must consist of at most 40 letters, digits and dashes' };
	}
	const wrong = splitList(values['dns-servers']).find((server) => !/^(\d{1,3}(\.\d{1,3}){3}|\[[0-9a-fA-F:.]+\])(:\d{1,5})?$/.test(server));
	return wrong === undefined
		? null
		: { option: 'dns-servers', rule: `must be a list of IP addresses with optional ports, such as 10.0.0.2:53 (${wrong} is invalid)` };
}

function v3Of(values: Values): V3Discovery {
	const [user = '', ...passwordParts] = values['discovery-user'].split(':');
	return {
		token: values['discovery-token'],
		endpoints: splitList(values['discovery-endpoints']).map((part) => endpointUrl(part, values['discovery-insecure-transport']) ?? part),
		dialMs: values['discovery-dial-timeout'],
		requestMs: values['discovery-request-timeout'],
		pollMs: values['discovery-keepalive-time'],
		skipVerify: values['discovery-insecure-skip-tls-verify'],
		cert: values['discovery-cert'],
		key: values['discovery-key'],
		ca: values['discovery-cacert'],
		user,
		password: values['discovery-password'] === '' ? passwordParts.join(':') : values['discovery-password'],
	};
}

/** Normalizes host:port, or a URL without a path, to a URL. Returns null for anything else. */
function endpointUrl(text: string, isPlaintext: boolean): string | null {
	const url = parseHttp(/^https?:\/\//.test(text) ? text : `${isPlaintext ? 'http' : 'https'}://${text}`);
	return url === null || url.pathname !== '/' || url.search !== '' ? null : url.origin;
}

function parseHttp(text: string): URL | null {
	const url = /^https?:\/\/[^/]/.test(text) && URL.canParse(text) ? new URL(text) : null;
	return url !== null && url.username === '' && url.password === '' ? url : null;
}
