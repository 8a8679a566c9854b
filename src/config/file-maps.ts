/** Translates the nested maps of etcd's configuration file (TLS, sockets and discovery) into options. */

import { suggestion } from '../base/arguments/suggestions.ts';
import { ALL_NAMES, type OptionName } from './options/table.ts';
import { NAMES } from './security-check.ts';
import { badConfig, good, type Result, type Setting } from './setting.ts';

type Settings = Result<readonly Setting[]>;

/** Maps the keys of client-transport-security or peer-transport-security to options. Keys that map to null are accepted and ignored. */
function transportKeys(use: keyof typeof NAMES): Readonly<Record<string, OptionName | null>> {
	const options = NAMES[use];
	return {
		'cert-file': options.cert,
		'key-file': options.key,
		'client-cert-file': options.dialCert,
		'client-key-file': options.dialKey,
		'client-cert-auth': options.auth,
		'trusted-ca-file': options.ca,
		'ca-file': options.ca,
		'auto-tls': options.auto,
		'allowed-cn': options.names,
		'allowed-hostname': options.hosts,
		// A member never checks a client's address against its certificate.
		'skip-client-san-verification': use === 'client' ? null : 'peer-skip-client-san-verification',
	};
}

/**
 * Commonly misspelled keys. Each is used if the correct key is absent. For example, guides copied peer-client-cert-auth from the sample file of etcd
 * 3.3 and earlier. etcd silently ignores these keys, which leaves a port open that the operator believes is secured.
 */
const MISSPELLED: Readonly<Record<string, Readonly<Record<string, OptionName>>>> = {
	'client-transport-security': { 'cipher-suites': 'cipher-suites' },
	'peer-transport-security': {
		'peer-cert-file': 'peer-cert-file',
		'peer-key-file': 'peer-key-file',
		'peer-client-cert-auth': 'peer-client-cert-auth',
		'peer-trusted-ca-file': 'peer-trusted-ca-file',
		'peer-ca-file': 'peer-trusted-ca-file',
		'peer-auto-tls': 'peer-auto-tls',
		'cipher-suites': 'cipher-suites',
	},
};
/** reuse-address is ignored, because SO_REUSEADDR is always set. */
const SOCKET: Readonly<Record<string, OptionName | null>> = { 'reuse-port': 'socket-reuse-port', 'reuse-address': null };
const MAPS: ReadonlyMap<string, Readonly<Record<string, OptionName | null>>> = new Map([
	['client-transport-security', transportKeys('client')],
	['peer-transport-security', transportKeys('peer')],
	['socket-options', SOCKET],
]);

const DISCOVERY_MAP = 'discovery-config';
/** Maps keys to options. Durations in etcd's file are in nanoseconds. */
const DISCOVERY: ReadonlyMap<string, OptionName> = new Map([
	['token', 'discovery-token'],
	['client.endpoints', 'discovery-endpoints'],
	['client.dial-timeout', 'discovery-dial-timeout'],
	['client.request-timeout', 'discovery-request-timeout'],
	['client.keepalive-time', 'discovery-keepalive-time'],
	['client.keepalive-timeout', 'discovery-keepalive-timeout'],
	['client.secure.cert', 'discovery-cert'],
	['client.secure.key', 'discovery-key'],
	['client.secure.cacert', 'discovery-cacert'],
	['client.secure.insecure-transport', 'discovery-insecure-transport'],
	['client.secure.insecure-skip-tls-verify', 'discovery-insecure-skip-tls-verify'],
	['client.auth.username', 'discovery-user'],
	['client.auth.password', 'discovery-password'],
]);
const LEVELS_MAX = 4;

export function isFileMap(key: string): boolean {
	return MAPS.has(key) || key === DISCOVERY_MAP;
}

/** `path` is for error messages. */
export function readFileMap(path: string, key: string, value: unknown): Settings {
	return key === DISCOVERY_MAP ? readDiscoveryMap(path, value) : readFlatMap(path, key, value);
}

export function unknownKey(path: string, key: string): ReturnType<typeof badConfig> {
	const hint = suggestion(key, [...ALL_NAMES, ...MAPS.keys()]);
	return badConfig(`--config-file ${path}: unknown key ${JSON.stringify(key)}${hint}: keys are flag names without the leading dashes`);
}

/** A key with an empty value keeps its default, because etcd's sample file lists every key and leaves most of them empty. */
function readFlatMap(path: string, key: string, value: unknown): Settings {
	const table = MAPS.get(key) ?? {};
	if (typeof value !== 'object' || value === null || Array.isArray(value)) {
		return badConfig(`${key} (in ${path}): must be a map`);
	}
	const settings: Setting[] = [];
	const misspelled: Setting[] = [];
	const others = MISSPELLED[key] ?? {};
	for (const [entry, given] of Object.entries(value)) {
		const label = `${key}.${entry} (in ${path})`;
		const text = textOf(given);
		const other = Object.hasOwn(others, entry) ? others[entry] : undefined;
		if (other !== undefined && text !== null) {
			misspelled.push(...(text === '' ? [] : [{ name: other, text, label }]));
			continue;
		}
		const name = Object.hasOwn(table, entry) ? table[entry] : undefined;
		if (text === null) {
			return badConfig(`${label}: ${JSON.stringify(given)} must be a string, a boolean or a list of strings`);
		}
		if (name === undefined && text !== '') {
			return badConfig(`${label}: ${JSON.stringify(text)} is rejected: unknown key in this map`);
		}
		if (name !== undefined && name !== null && text !== '') {
			settings.push({ name, text, label });
		}
	}
	const given = new Set(settings.map(({ name }) => name));
	return good([...settings, ...misspelled.filter(({ name }) => !given.has(name))]);
}

function textOf(value: unknown): string | null {
	if (Array.isArray(value)) {
		return value.every((each) => typeof each === 'string') ? value.join(',') : null;
	}
	if (value === null) {
		return '';
	}
	return typeof value === 'string' || typeof value === 'boolean' ? String(value) : null;
}

/** Empty entries are ignored. */
function readDiscoveryMap(path: string, map: unknown): Settings {
	const settings: Setting[] = [];
	for (const [entry, value] of flatten(map, '', LEVELS_MAX)) {
		const name = DISCOVERY.get(entry);
		if (value === null || value === '') {
			continue;
		}
		if (name === undefined) {
			return unknownKey(path, `${DISCOVERY_MAP}.${entry}`);
		}
		settings.push({ name, text: discoveryText(value), label: `${DISCOVERY_MAP}.${entry} (in ${path})` });
	}
	return good(settings);
}

function discoveryText(value: unknown): string {
	if (typeof value === 'number') {
		return `${value}ns`;
	}
	return Array.isArray(value) ? value.map(String).join(',') : String(value);
}

function flatten(value: unknown, prefix: string, levels: number): readonly (readonly [string, unknown])[] {
	if (typeof value !== 'object' || value === null || Array.isArray(value) || levels === 0) {
		return [[prefix, value]];
	}
	return Object.entries(value).flatMap(([key, inner]) => flatten(inner, prefix === '' ? key : `${prefix}.${key}`, levels - 1));
}
