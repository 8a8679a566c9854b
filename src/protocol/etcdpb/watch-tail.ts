/** Decodes a WatchResponse with only its last events. A revision can have millions of events, whose objects would exhaust the heap. */
import { concatBytes } from '../../base/bytes.ts';
import { etcdserverpb } from './generated/messages.js';
import { FieldReader } from './proto-reader.ts';

const EVENTS_FIELD = 11;

export interface WatchTail {
	readonly response: ReturnType<typeof etcdserverpb.WatchResponse.decode>;
	/** The number of events that were left out. */
	readonly skipped: number;
}

export function decodeWatchTail(bytes: Uint8Array, eventsMax: number): WatchTail {
	let events = 0;
	for (const fields = new FieldReader(bytes); fields.next();) {
		events += fields.number === EVENTS_FIELD ? 1 : 0;
	}
	const skipped = Math.max(0, events - eventsMax);
	return { response: etcdserverpb.WatchResponse.decode(skipped === 0 ? bytes : withoutFirstEvents(bytes, skipped)), skipped };
}

function withoutFirstEvents(bytes: Uint8Array, count: number): Uint8Array {
	const kept: Uint8Array[] = [];
	const fields = new FieldReader(bytes);
	for (let lo = 0, left = count; fields.next(); lo = fields.hi) {
		if (fields.number === EVENTS_FIELD && left > 0) {
			left--;
		} else {
			kept.push(bytes.subarray(lo, fields.hi));
		}
	}
	return concatBytes(kept);
}
