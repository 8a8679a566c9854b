/** The global flags, their ETCDCTL_* environment variables, and the connection options derived from them. */

import type { FlagValues } from '../../base/arguments/flag-values.ts';
import { type Environment, variableName, variablesWith } from '../../base/arguments/variables.ts';
import { showGoDuration } from '../../base/duration.ts';
import { timerBound } from '../../base/timer-bound.ts';
import { normalizeEndpoints } from '../../clients/flags/endpoint-list.ts';
import { tlsOptions } from '../../clients/flags/tls-options.ts';
import type { ChannelOptions } from '../../clients/library/channel.ts';
import { EXIT, Failure, type Flag } from './command.ts';

export const FORMATS = ['fields', 'json', 'protobuf', 'simple', 'table'] as const;
export type Format = (typeof FORMATS)[number];

const PREFIX = 'ETCDCTL_';
const SECRET: ReadonlySet<string> = new Set(['auth-jwt-token', 'password', 'user']);
/** Known variables that have no flag. `watch` reads the ETCDCTL_WATCH_* variables itself, and ETCDCTL_API is ignored. */
const OTHER_VARIABLES = new Set(['ETCDCTL_API', 'ETCDCTL_WATCH_KEY', 'ETCDCTL_WATCH_RANGE_END']);

export const GLOBAL_FLAGS: readonly Flag[] = [
	{ name: 'auth-jwt-token', type: 'string', help: 'JWT to authenticate with, instead of --user and --password' },
	{ name: 'cacert', type: 'string', help: 'CA certificate file for verifying servers' },
	{ name: 'cert', type: 'string', help: 'client TLS certificate file' },
	{ name: 'command-timeout', type: 'duration', default: '5s', help: 'timeout for short-running commands' },
	{ name: 'debug', type: 'bool', help: 'print the values of all global flags' },
	{ name: 'dial-timeout', type: 'duration', default: '2s', help: 'timeout for connecting to one endpoint' },
	{ name: 'discovery-srv', short: 'd', type: 'string', help: 'domain to query for the SRV records of the endpoints' },
	{ name: 'discovery-srv-name', type: 'string', help: 'suffix of the service name in SRV discovery' },
	{ name: 'endpoints', type: 'strings', default: '127.0.0.1:2379', help: 'client URLs of the members' },
	{ name: 'hex', type: 'bool', help: 'print bytes as hex' },
	{ name: 'insecure-discovery', type: 'bool', default: 'true', help: 'accept SRV records for plaintext endpoints' },
	{ name: 'insecure-skip-tls-verify', type: 'bool', help: 'skip server certificate verification (for testing only)' },
	{ name: 'insecure-transport', type: 'bool', default: 'true', help: 'use plaintext unless a certificate or an https URL is given' },
	{ name: 'keepalive-time', type: 'duration', default: '2s', help: 'ignored (etcdctl compatibility); pings are sent every 6 s' },
	{ name: 'keepalive-timeout', type: 'duration', default: '6s', help: 'ignored (etcdctl compatibility); pings time out after 2 s' },
	{ name: 'key', type: 'string', help: 'client TLS key file' },
	{ name: 'max-recv-bytes', type: 'size', help: 'maximum response size, such as 4194304 or 4MiB (0 means no limit)' },
	{ name: 'max-request-bytes', type: 'size', help: 'maximum request size, such as 4194304 or 4MiB (0 means 2 MiB)' },
	{ name: 'password', type: 'string', help: 'password for --user' },
	{ name: 'user', type: 'string', help: 'name[:password] to authenticate with; prompts if the password is missing' },
	{
		name: 'write-out',
		short: 'w',
		type: 'string',
		default: 'simple',
		help: 'output format: fields, json, protobuf, simple or table',
		values: FORMATS,
	},
];

/** Applies the ETCDCTL_* variables to the flags that were not given on the command line. Returns the warnings to print. */
export function readEnvironment(flags: FlagValues, env: Environment): readonly string[] {
	const warnings: string[] = [];
	for (const [variable, text] of variablesWith([PREFIX], env)) {
		if (OTHER_VARIABLES.has(variable)) {
			continue;
		}
		const flag = GLOBAL_FLAGS.find(({ name }) => variable === variableName(PREFIX, name));
		if (flag === undefined) {
			warnings.push(`Warning: unrecognized environment variable ${variable}`);
		} else if (!flags.isGiven(flag.name)) {
			const rule = flags.set(flag, text);
			if (rule !== null) {
				throw new Failure(EXIT.badArguments, `${variable}=${text}: ${rule}`);
			}
		}
	}
	return warnings;
}

/** Returns one ETCDCTL_NAME=value line per global flag, for --debug. Secrets are hidden. */
export function settingsOf(flags: FlagValues): readonly string[] {
	return GLOBAL_FLAGS.map(({ name, type }) => {
		const value = type === 'duration' ? showGoDuration(flags.milliseconds(name)) : flags.shown(name);
		return `${variableName(PREFIX, name)}=${SECRET.has(name) && value !== '' ? '(hidden)' : value}`;
	});
}

export function formatOf(flags: FlagValues): Format {
	const text = flags.text('write-out');
	const format = FORMATS.find((each) => each === text);
	if (format === undefined) {
		throw new Failure(EXIT.badFeature, `--write-out=${text}: unsupported output format, must be one of ${FORMATS.join(', ')}`);
	}
	return format;
}

export function isSerializable(flags: FlagValues): boolean {
	const consistency = flags.text('consistency');
	if (consistency !== 'l' && consistency !== 's') {
		throw new Failure(EXIT.badFeature, `unknown consistency flag "${consistency}": must be l or s`);
	}
	return consistency === 's';
}

/** The I/O callbacks needed to build the connection options: the password prompt and the DNS lookup of endpoints. */
export interface ConnectionPorts {
	readonly password: (prompt: string) => Promise<string>;
	readonly endpoints: (flags: FlagValues) => Promise<readonly string[]>;
}

export async function channelOptions(flags: FlagValues, ports: ConnectionPorts): Promise<ChannelOptions> {
	const found = flags.text('discovery-srv') === '' ? [] : await ports.endpoints(flags);
	const endpoints = found.length === 0 ? normalizeEndpoints(flags.texts('endpoints')) : found;
	if (endpoints.length === 0) {
		throw new Failure(EXIT.badArguments, `--endpoints=${endpoints.join(',')}: must be URLs or host:port, separated by commas`);
	}
	const unsupported = endpoints.find((endpoint) => /^[a-z][a-z+.-]*:\/\//i.test(endpoint) && !/^(https?|unixs?):/i.test(endpoint));
	if (unsupported !== undefined) {
		throw new Failure(EXIT.badArguments, `--endpoints=${unsupported}: must begin with http://, https://, unix:// or unixs://, or be host:port`);
	}
	const tls = tlsOptions(flags);
	const user = await userOf({ user: flags.text('user'), password: flags.text('password') }, () => ports.password('Password: '));
	const isTokenGiven = flags.text('auth-jwt-token') !== '';
	return {
		endpoints,
		connectMs: dialMilliseconds(flags),
		...(tls === null ? {} : { tls }),
		...(user === null || isTokenGiven ? {} : { user }),
	};
}

/** As in etcdctl, zero or a negative value means no timeout. */
export function dialMilliseconds(flags: FlagValues): number {
	const given = flags.milliseconds('dial-timeout');
	return timerBound(given > 0 ? given : Number.POSITIVE_INFINITY);
}

export async function userOf(
	{ user, password }: { readonly user: string; readonly password: string },
	promptForPassword: () => Promise<string>,
): Promise<{ readonly name: string; readonly password: string } | null> {
	if (user === '') {
		return null;
	}
	if (password !== '') {
		return { name: user, password };
	}
	const colon = user.indexOf(':');
	return colon === -1 ? { name: user, password: await promptForPassword() } : { name: user.slice(0, colon), password: user.slice(colon + 1) };
}
