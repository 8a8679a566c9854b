/**
 * The steps of a migration, which are the bodies of its replicated commands. Only members create steps: no client supplies these bytes.
 *
 *   JSON length u32 | the step as JSON | payload
 */
import { concatBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { encodeJson, parseObject } from '../../base/json.ts';
import { readUint32, uint32Bytes } from '../../base/uint48.ts';
import type { Report, Source } from './record.ts';

/** Lease IDs are decimal strings. */
export type LeaseRow = readonly [id: string, ttl: number];

/** Byte strings are arrays of numbers. */
export interface AuthCopy {
	readonly enabled: boolean;
	readonly revision: number;
	readonly users: readonly {
		readonly name: string;
		readonly hash: readonly number[];
		readonly noPassword: boolean;
		readonly roles: readonly string[];
	}[];
	readonly roles: readonly {
		readonly name: string;
		readonly permissions: readonly (readonly [type: number, key: readonly number[], end: readonly number[]])[];
	}[];
}

/** The steps that any member may propose. */
export type OpenStep =
	/** The payload is the encrypted credentials. */
	| { readonly kind: 'start'; readonly id: string; readonly source: Source; readonly discardsV2: boolean }
	| { readonly kind: 'cutover'; readonly ignoresClients: boolean }
	| { readonly kind: 'abort' }
	| { readonly kind: 'claim'; readonly driver: string; readonly problem: string }
	/** Repeats a compaction of the source. */
	| { readonly kind: 'compact'; readonly revision: number };

/** The steps that only the driver may propose. */
export type DriverStep =
	/** Begins to load a snapshot with these revisions. */
	| { readonly kind: 'load'; readonly revision: number; readonly compactRevision: number }
	/** Deletes keys whose deletion the source has compacted. The payload is one tombstone record per key. */
	| { readonly kind: 'forget' }
	| { readonly kind: 'loaded'; readonly revision: number; readonly compactRevision: number }
	/** The payload is history records that follow revision `after`. A large revision is split into parts, and applied with its last part. */
	| { readonly kind: 'records'; readonly after: number; readonly part: number; readonly isPartial: boolean }
	/** The leases in `removed` had ended when the source was at `revision` or later. */
	| { readonly kind: 'leases'; readonly granted: readonly LeaseRow[]; readonly removed: readonly string[]; readonly revision: number }
	| { readonly kind: 'auth'; readonly auth: AuthCopy }
	| { readonly kind: 'report'; readonly report: Report }
	| { readonly kind: 'fence'; readonly fenceId: string }
	| { readonly kind: 'refuse'; readonly reason: string }
	| { readonly kind: 'unfenced' }
	/** The commit point of the cutover. `revision` is the final revision of the fenced source. */
	| { readonly kind: 'commit'; readonly revision: number }
	| { readonly kind: 'switch' }
	| { readonly kind: 'finish' }
	| { readonly kind: 'fail'; readonly reason: string };

export type Step = OpenStep | (DriverStep & { readonly by: string });

const LENGTH_BYTES = 4;
const decoder = new TextDecoder();

export function encodeStep(step: Step, payload: Uint8Array = EMPTY_BYTES): Uint8Array {
	const json = encodeJson(step);
	return concatBytes([uint32Bytes(json.length), json, payload]);
}

/** The payload is a view of `bytes`. Returns null if the bytes are malformed. */
export function decodeStep(bytes: Uint8Array): { readonly step: Step; readonly payload: Uint8Array } | null {
	const end = LENGTH_BYTES + readUint32(bytes, 0);
	const step = parseObject(decoder.decode(bytes.subarray(LENGTH_BYTES, end))) as Step | null;
	return typeof step?.kind === 'string' ? { step, payload: bytes.subarray(end) } : null;
}
