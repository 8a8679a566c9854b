/**
 * Encodes changes to v2 users and roles as the body of a command (COMMAND_KIND.v2_auth): version u8 (1), then JSON. server/v2/auth builds these
 * commands after stateless validation, and execute.ts applies them. Passwords are hashed beforehand, so they never enter the log.
 */

import { prependByte } from '../../../base/bytes.ts';
import { encodeJson, isObject, isStringArray, parseObject } from '../../../base/json.ts';
import type { KeyPatterns, Names } from './auth-data.ts';

export interface PutUser {
	readonly kind: 'put_user';
	readonly user: string;
	/** Empty if no password was given. */
	readonly hash: string;
	readonly roles: Names;
	readonly grant: Names;
	readonly revoke: Names;
}

export interface PutRole {
	readonly kind: 'put_role';
	readonly role: string;
	readonly permissions: KeyPatterns;
	readonly grant: KeyPatterns | null;
	readonly revoke: KeyPatterns | null;
}

export type V2AuthChange =
	| { readonly kind: 'enable' | 'disable' }
	| PutUser
	| PutRole
	/** `name` is a byte string (character codes 0 to 255), as it appeared in the request path. */
	| { readonly kind: 'delete_user' | 'delete_role'; readonly name: string };

export interface V2AuthCommand {
	/** The requesting user as a byte string, or empty for a guest. */
	readonly by: string;
	readonly change: V2AuthChange;
}

const VERSION = 1;
const decoder = new TextDecoder();

export function encodeV2AuthCommand(command: V2AuthCommand): Uint8Array {
	return prependByte(VERSION, encodeJson(command));
}

/** Returns null if the bytes are malformed or have an unknown format version. */
export function decodeV2AuthCommand(bytes: Uint8Array): V2AuthCommand | null {
	if (bytes[0] !== VERSION) {
		return null;
	}
	const { by, change } = parseObject(decoder.decode(bytes.subarray(1))) ?? {};
	return isByteString(by) && isChange(change) ? { by, change } : null;
}

function isChange(value: unknown): value is V2AuthChange {
	if (!isObject(value)) {
		return false;
	}
	switch (value['kind']) {
		case 'enable':
		case 'disable':
			return true;
		case 'delete_user':
		case 'delete_role':
			return isByteString(value['name']);
		case 'put_user':
			return isText(value['user']) && typeof value['hash'] === 'string' && [value['roles'], value['grant'], value['revoke']].every(isNames);
		case 'put_role':
			return (
				isText(value['role']) &&
				isPatterns(value['permissions']) &&
				[value['grant'], value['revoke']].every((each) => each === null || isPatterns(each))
			);
		default:
			return false;
	}
}

function isPatterns(value: unknown): boolean {
	return isObject(value) && isNames(value['read']) && isNames(value['write']);
}

function isNames(value: unknown): boolean {
	return value === null || isStringArray(value);
}

function isText(value: unknown): boolean {
	return typeof value === 'string' && value !== '';
}

function isByteString(value: unknown): value is string {
	return typeof value === 'string' && !/[^\0-\xff]/.test(value);
}
