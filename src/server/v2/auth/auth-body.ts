/**
 * Parses the JSON body of a v2 user or role request like Go's encoding/json does for etcd's structs: field names are case-insensitive, unknown fields
 * are ignored, null means absent, and text after the first value is ignored.
 */
import type { KeyPatterns, Names } from '../../../state/v2/auth/auth-data.ts';
import type { PutRole, PutUser } from '../../../state/v2/auth/changes.ts';

const NO_PATTERNS: KeyPatterns = { read: null, write: null };
/** Thrown and caught only in this file. */
class BadBody {}

/** `body` has one character per byte (latin1). Returns null if the body is invalid. */
export function parseUserBody(body: string): (Omit<PutUser, 'kind' | 'hash'> & { readonly password: string }) | null {
	return reading(body, (fields) => ({
		user: text(fields.get('user')),
		password: text(fields.get('password')),
		roles: names(fields.get('roles')),
		grant: names(fields.get('grant')),
		revoke: names(fields.get('revoke')),
	}));
}

export function parseRoleBody(body: string): Omit<PutRole, 'kind'> | null {
	return reading(body, (fields) => ({
		role: text(fields.get('role')),
		permissions: patterns(fields.get('permissions')) ?? NO_PATTERNS,
		grant: patterns(fields.get('grant')),
		revoke: patterns(fields.get('revoke')),
	}));
}

type Fields = ReadonlyMap<string, unknown>;

function reading<T>(body: string, read: (fields: Fields) => T): T | null {
	try {
		return read(fieldsOf(JSON.parse(firstValue(Buffer.from(body, 'latin1').toString('utf8')))));
	} catch (thrown) {
		if (thrown instanceof BadBody || thrown instanceof SyntaxError) {
			return null;
		}
		throw thrown;
	}
}

/** Returns the input's first object or array, found by matching brackets, or else the whole input. */
function firstValue(stream: string): string {
	let depth = 0;
	let inString = false;
	for (let at = 0; at < stream.length; at++) {
		const character = stream[at];
		if (inString) {
			if (character === '\\') {
				at += 1;
			} else if (character === '"') {
				inString = false;
			}
		} else if (character === '"') {
			inString = true;
		} else if (character === '{' || character === '[') {
			depth += 1;
		} else if (character === '}' || character === ']') {
			depth -= 1;
			if (depth === 0) {
				return stream.slice(0, at + 1);
			}
		}
	}
	return stream;
}

function fieldsOf(value: unknown): Fields {
	if (value === null || value === undefined) {
		return new Map();
	}
	if (typeof value !== 'object' || Array.isArray(value)) {
		throw new BadBody();
	}
	// As in Go, null does not overwrite an earlier value.
	return new Map(
		Object.entries(value)
			.filter(([, each]) => each !== null)
			.map(([name, each]) => [name.toLowerCase(), each]),
	);
}

function patterns(value: unknown): KeyPatterns | null {
	if (value === undefined) {
		return null;
	}
	const kv = fieldsOf(fieldsOf(value).get('kv'));
	return { read: names(kv.get('read')), write: names(kv.get('write')) };
}

function names(value: unknown): Names {
	if (value === undefined) {
		return null;
	}
	if (!Array.isArray(value)) {
		throw new BadBody();
	}
	return value.map((each: unknown) => text(each ?? undefined));
}

/** Replaces lone surrogates, which Go strings cannot hold. */
function text(value: unknown): string {
	if (value === undefined) {
		return '';
	}
	if (typeof value !== 'string') {
		throw new BadBody();
	}
	return Buffer.from(value, 'utf8').toString('utf8');
}
