/** Validates and parses --cors and --host-whitelist. */
import { isIP } from 'node:net';
import type { BrokenRule } from './setting.ts';
import { type AccessSettings, ANY } from './settings/access.ts';
import { splitUrl } from './urls.ts';
import { splitList, type Values } from './values.ts';

const NAME = /^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$/;
/** An origin as browsers send it: scheme, host, and the port unless it is the scheme's default. */
const ORIGIN = /^[a-z][a-z0-9+.-]*:\/\/[a-z0-9._[\]:-]+$/;

export function brokenAccess(values: Values): BrokenRule | null {
	const origin = namesIn(values.cors).find((entry) => entry !== ANY && !ORIGIN.test(entry));
	return origin === undefined ? null : { option: 'cors', rule: `must list origins of the form scheme://host or scheme://host:port (${origin})` };
}

/** Warns about invalid --host-whitelist entries. They are not removed, because that could leave an empty list, which accepts every host. */
export function accessWarnings(values: Values): readonly string[] {
	const invalid = namesIn(values['host-whitelist']).filter((entry) => entry !== ANY && !NAME.test(entry) && isIP(entry) === 0);
	return invalid.map(
		(entry) => `--host-whitelist: ${JSON.stringify(entry)} can never match a request: list host names or addresses without scheme and port`,
	);
}

/** `values` must already be validated. */
export function accessOf(values: Values): AccessSettings {
	return {
		hosts: namesIn(values['host-whitelist']),
		ownHosts: hostsOf(values['advertise-client-urls']),
		origins: namesIn(values.cors).map(withoutUsualPort),
	};
}

export function hostsOf(urls: readonly string[]): readonly string[] {
	return urls.flatMap((url) => splitUrl(url)?.host.toLowerCase() ?? []);
}

/** Splits a comma-separated list and lowercases its entries. Strips trailing slashes, which are common in URLs copied from a browser. */
function namesIn(text: string): readonly string[] {
	const names = splitList(text).map((entry) => entry.toLowerCase().replace(/\/$/, ''));
	return names.filter((name) => name !== '');
}

function withoutUsualPort(origin: string): string {
	return origin.replace(/^(http:\/\/.*):80$|^(https:\/\/.*):443$/, '$1$2');
}
