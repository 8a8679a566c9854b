/** Parses and formats lease and member IDs, which are written in hexadecimal. */
import type Long from 'long';
import { EXIT, Failure } from '../../base/arguments/failure.ts';
import { hexFromLong, longFromBigint } from '../../protocol/etcdpb/long-id.ts';

const LEASE_MAX = 2n ** 63n - 1n;
const MEMBER_MAX = 2n ** 64n - 1n;

/** `name` is the flag or argument to cite in the error message. */
export function parseId(text: string, { name, what }: { readonly name: string; readonly what: 'lease' | 'member' }): Long {
	const max = what === 'lease' ? LEASE_MAX : MEMBER_MAX;
	const value = /^[0-9a-fA-F]+$/.test(text) ? BigInt(`0x${text}`) : null;
	if (value === null || value > max) {
		throw new Failure(EXIT.badArguments, `bad ${what} ID (${name}=${text}), expecting ID in Hex, at most ${max.toString(16)}`);
	}
	const id = longFromBigint(value);
	return what === 'lease' ? id : id.toUnsigned();
}

export function leaseText(id: Long | null | undefined): string {
	return (id ? hexFromLong(id) : '').padStart(16, '0');
}

export function memberText(id: Long | null | undefined): string {
	return id ? hexFromLong(id) : '0';
}
