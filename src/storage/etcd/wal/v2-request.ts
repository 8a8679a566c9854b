/**
 * Translates etcd's v2 requests (etcdserverpb.Request) into commands. User keys are under /1, members and the cluster version under /0, and v2 auth
 * under /2.
 *
 *   method 2 | path 3 | value 4 | dir 5 | prevValue 6 | prevIndex 7 | prevExist 8 | expiration 9 (Unix ns) | recursive 12 | time 15 | refresh 17
 */

import { COMMAND_KIND } from '../../../protocol/command.ts';
import { bytesOf, type ProtoField, unsignedOf } from '../../../protocol/etcdpb/proto-reader.ts';
import { encodePublish } from '../../../state/members/commands.ts';
import { encodeV2Sync } from '../../../state/v2/expiry.ts';
import { encodeV2Request, operationOf, V2_OPERATION } from '../../../state/v2/request-codec.ts';
import { type EtcdVersionTraits, NO_OP, type TranslatedEntry, unknownEntry } from './translated-entry.ts';

const FIELD = {
	method: 2,
	path: 3,
	value: 4,
	directory: 5,
	prevValue: 6,
	prevIndex: 7,
	prevExist: 8,
	expiration: 9,
	recursive: 12,
	time: 15,
	refresh: 17,
} as const;
const METHODS: ReadonlySet<string> = new Set(['PUT', 'POST', 'DELETE', 'QGET', 'GET', 'SYNC']);
const NANOSECONDS_PER_MILLISECOND = 1_000_000n;
const MEMBER_ATTRIBUTES = /^\/0\/members\/0*([0-9a-f]{1,16})\/attributes$/;
const decoder = new TextDecoder();

/** Returns null if the fields are not a v2 request. */
export function translateV2(entry: { readonly index: number }, fields: readonly ProtoField[], writer: EtcdVersionTraits): TranslatedEntry | null {
	const method = decoder.decode(bytesOf(fields, FIELD.method));
	if (!METHODS.has(method)) {
		return null;
	}
	if (method === 'SYNC') {
		return { ...NO_OP, kind: COMMAND_KIND.v2_sync, body: encodeV2Sync(millisecondsOf(fields, FIELD.time)) };
	}
	if (method === 'GET' || method === 'QGET') {
		return NO_OP;
	}
	const path = decoder.decode(bytesOf(fields, FIELD.path));
	const [, root = ''] = path.split('/', 2);
	switch (root) {
		case '1':
			return { ...NO_OP, kind: COMMAND_KIND.v2, body: toMutation(method, fields, writer) };
		case '0':
			return translateInternal(entry, path, bytesOf(fields, FIELD.value));
		case '2':
			return { ...NO_OP, v2Indexes: 1 };
		default:
			throw unknownEntry(entry, `v2 request for unknown path ${path}`);
	}
}

function toMutation(method: string, fields: readonly ProtoField[], { updateDirectories }: EtcdVersionTraits): Uint8Array {
	const expires = unsignedOf(fields, FIELD.expiration) !== 0n;
	const expiration = expires ? Math.max(1, millisecondsOf(fields, FIELD.expiration)) : 0;
	const compares = unsignedOf(fields, FIELD.prevIndex) !== 0n || bytesOf(fields, FIELD.prevValue).length > 0;
	const prevExist = fields.some(({ number }) => number === FIELD.prevExist) ? unsignedOf(fields, FIELD.prevExist) !== 0n : null;
	const operation = operationOf(method, { compares, prevExist });
	return encodeV2Request({
		operation,
		path: bytesOf(fields, FIELD.path).subarray('/1'.length),
		directory: unsignedOf(fields, FIELD.directory) !== 0n,
		recursive: unsignedOf(fields, FIELD.recursive) !== 0n,
		value: bytesOf(fields, FIELD.value),
		prevValue: bytesOf(fields, FIELD.prevValue),
		prevIndex: unsignedOf(fields, FIELD.prevIndex),
		quiet: false,
		refresh: unsignedOf(fields, FIELD.refresh) !== 0n,
		// The WAL does not record when the request was made. Use the expiration time instead, so that the event reports its TTL as expired.
		now: expiration,
		expiration,
		isFromEtcd: true,
		filesOnly: operation === V2_OPERATION.update && !updateDirectories,
	});
}

function millisecondsOf(fields: readonly ProtoField[], number: number): number {
	return Math.max(0, Number(BigInt.asIntN(64, unsignedOf(fields, number)) / NANOSECONDS_PER_MILLISECOND));
}

/** Translates a write under /0. Up to etcd 3.4, such writes publish a member's name and client URLs, or set the cluster version. */
function translateInternal(entry: { readonly index: number }, path: string, value: Uint8Array): TranslatedEntry {
	const [, id] = MEMBER_ATTRIBUTES.exec(path) ?? [];
	if (id === undefined) {
		return { ...NO_OP, v2Indexes: 1 };
	}
	try {
		const { name = '', clientURLs = [] } = JSON.parse(decoder.decode(value)) as { readonly name?: string; readonly clientURLs?: readonly string[] };
		return { ...NO_OP, kind: COMMAND_KIND.publish, body: encodePublish({ id, name, clientUrls: clientURLs }), v2Indexes: 1 };
	} catch {
		throw unknownEntry(entry, `the attributes of member ${id} are not valid JSON`);
	}
}
