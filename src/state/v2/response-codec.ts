/**
 * Encodes a complete v2 response, which the store passes to the API worker: the values for the status line and headers, then the body.
 *
 *   status u16 | v2 index u48 | raft index u48 | raft term u48 | JSON body
 */
import { assert } from '../../base/assert.ts';
import { concatBytes } from '../../base/bytes.ts';
import { readUint48, writeUint48 } from '../../base/uint48.ts';
import { V2_ERRORS } from './errors.ts';
import { isCreation, type V2Event, type V2Failure } from './event.ts';
import { eventJson, failureJson } from './event-json.ts';

/** The log position to report in a response. */
export interface V2Context {
	readonly index: number;
	readonly term: number;
}

export interface V2Response {
	readonly status: number;
	/** The X-Etcd-Index header. */
	readonly index: number;
	readonly raftIndex: number;
	readonly raftTerm: number;
	readonly body: Uint8Array;
}

interface Header {
	readonly status: number;
	readonly index: number;
	readonly context: V2Context;
}

const HEADER_BYTES = 20;
const encoder = new TextEncoder();

export function encodeEvent(event: V2Event, quiet: boolean, context: V2Context): Uint8Array {
	return withHeader(eventJson(event, quiet, HEADER_BYTES), { status: isCreation(event) ? 201 : 200, index: event.index, context });
}

export function encodeFailure(failure: V2Failure, context: V2Context): Uint8Array {
	return withHeader(failureJson(failure, HEADER_BYTES), { status: V2_ERRORS[failure.error].status, index: failure.index, context });
}

export function encodeResponse(response: Header & { readonly json: string }): Uint8Array {
	return withHeader(concatBytes([new Uint8Array(HEADER_BYTES), encoder.encode(response.json)]), response);
}

function withHeader(bytes: Uint8Array, { status, index, context }: Header): Uint8Array {
	assert(status >= 200 && status < 600, () => `invalid HTTP status ${status}`);
	bytes[0] = status >>> 8;
	bytes[1] = status;
	writeUint48(bytes, 2, index);
	writeUint48(bytes, 8, context.index);
	writeUint48(bytes, 14, context.term);
	return bytes;
}

/** The body is a view of `bytes`. */
export function decodeV2Response(bytes: Uint8Array): V2Response {
	assert(bytes.length >= HEADER_BYTES, () => `v2 response of ${bytes.length} bytes is shorter than its header`);
	return {
		status: ((bytes[0] as number) << 8) | (bytes[1] as number),
		index: readUint48(bytes, 2),
		raftIndex: readUint48(bytes, 8),
		raftTerm: readUint48(bytes, 14),
		body: bytes.subarray(HEADER_BYTES),
	};
}
