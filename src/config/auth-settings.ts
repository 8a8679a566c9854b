/** Parses --auth-token and builds the auth settings. The options are defined in options/security.ts. */
import { assert } from '../base/assert.ts';
import { parseDuration } from '../base/duration.ts';
import type { BrokenRule } from './setting.ts';
import { type AuthSettings, type JwtSettings, SIGN_METHODS, type SignMethod } from './settings/auth.ts';
import type { Values } from './values.ts';

const FORM = "must be 'simple' or 'jwt,sign-method=METHOD,pub-key=FILE,priv-key=FILE,ttl=5m'";
const PARTS: ReadonlySet<string> = new Set(['sign-method', 'pub-key', 'priv-key', 'ttl']);
/** etcd's default. */
const TTL_MS_DEFAULT = 300_000;

export function brokenAuth(values: Values): BrokenRule | null {
	const read = readTokenOption(values['auth-token']);
	return typeof read === 'string' ? { option: 'auth-token', rule: read } : null;
}

export function authWarnings(values: Values): readonly string[] {
	const [kind, ...parts] = values['auth-token'].split(',');
	const unused = parts.map((part) => part.split('=')[0] ?? '').filter((name) => kind !== 'jwt' || !PARTS.has(name));
	return unused.map((name) => `--auth-token: ${JSON.stringify(name)} is ignored: ${kind} tokens have no such setting`);
}

/** `values` must already be validated. */
export function authSettingsOf(values: Values): AuthSettings {
	const read = readTokenOption(values['auth-token']);
	assert(typeof read !== 'string', 'invalid --auth-token passed validation');
	return {
		token: read ?? { kind: 'simple', ttlSeconds: values['auth-token-ttl'] },
		bcryptCost: values['bcrypt-cost'],
		auditLog: values['audit-log'],
		namesByCertificate: values['client-cert-auth'],
		v2AnonymousAccess: values['v2-anonymous-access'],
	};
}

/** Returns the JWT settings, null for simple tokens, or an error message. */
function readTokenOption(text: string): JwtSettings | null | string {
	const [kind, ...parts] = text.split(',');
	const given = new Map<string, string>();
	for (const part of parts) {
		const equals = part.indexOf('=');
		const name = part.slice(0, Math.max(equals, 0));
		if (name === '' || given.has(name)) {
			return FORM;
		}
		given.set(name, part.slice(equals + 1));
	}
	return kind === 'jwt' ? jwtOf(given) : kind === 'simple' ? null : FORM;
}

function jwtOf(given: ReadonlyMap<string, string>): JwtSettings | string {
	const signMethod = SIGN_METHODS.find((method) => method === given.get('sign-method'));
	if (signMethod === undefined) {
		return `${FORM}: sign-method must be one of ${SIGN_METHODS.join(' ')}`;
	}
	const publicKey = given.get('pub-key') ?? '';
	const privateKey = given.get('priv-key') ?? '';
	if (publicKey === '' && privateKey === '') {
		return `${FORM}: pub-key or priv-key is required`;
	}
	const ttlMs = parseDuration(given.get('ttl') || '0');
	if (ttlMs === null) {
		return `${FORM}: ttl must be a duration such as 5m`;
	}
	return { kind: 'jwt', signMethod: signMethod satisfies SignMethod, publicKey, privateKey, ttlMs: ttlMs || TTL_MS_DEFAULT };
}
