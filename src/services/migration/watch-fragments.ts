/**
 * Splits etcd's watch responses into fragments while their bytes arrive, so that a response of any size needs little memory. etcd's own `fragment`
 * option is unusable: its cost is quadratic in the number of events, and 100,000 deletions keep etcd busy for minutes.
 */
import { setImmediate as nextIteration } from 'node:timers/promises';
import { PREFIX_BYTES } from '../../clients/library/connection.ts';
import { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { FieldReader } from '../../protocol/etcdpb/proto-reader.ts';

export type Fragment = ReturnType<typeof pb.WatchResponse.decode>;

/** Only a fragment with a single event is larger. The other fields precede the events, and always fit in the first fragment. */
export const FRAGMENT_BYTES = 2 ** 16;

/** `chunks` are the bytes of the gRPC stream. As in etcd, `fragment` is set on all fragments of a response but the last. */
export async function* fragmentsOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Fragment, void, undefined> {
	let parts: Uint8Array[] = [];
	let buffered = 0;
	/** The bytes of the current response that have not been yielded, or null between responses. */
	let left: number | null = null;
	let needed = PREFIX_BYTES;
	for await (const chunk of chunks) {
		parts.push(chunk);
		buffered += chunk.length;
		if (buffered < needed) {
			continue;
		}
		let bytes = Buffer.concat(parts);
		while (bytes.length >= needed) {
			if (left === null) {
				left = bytes.readUInt32BE(1);
				bytes = bytes.subarray(PREFIX_BYTES);
			} else {
				const end: number = left <= FRAGMENT_BYTES ? left : fragmentEnd(bytes, left);
				if (end > bytes.length) {
					needed = end;
					break;
				}
				left = end === left ? null : left - end;
				yield Object.assign(pb.WatchResponse.decode(bytes.subarray(0, end)), { fragment: left !== null });
				bytes = bytes.subarray(end);
				if (left !== null) {
					await nextIteration();
				}
			}
			needed = left === null ? PREFIX_BYTES : Math.min(left, FRAGMENT_BYTES);
		}
		parts = [bytes];
		buffered = bytes.length;
	}
}

/** Returns the end of the last field within FRAGMENT_BYTES, or else the end of the first field, which may not have arrived yet. */
function fragmentEnd(bytes: Uint8Array, left: number): number {
	const fields = new FieldReader(bytes, 0, FRAGMENT_BYTES);
	let end = 0;
	while (fields.next()) {
		end = fields.hi;
	}
	return end || Math.min(fields.hi, left);
}
