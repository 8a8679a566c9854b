/** The form in which a trial handles the records of a snapshot, the events of a watch, and the keys of the copy. */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { mvccpb } from '../../protocol/etcdpb/generated/messages.js';
import { bigintFromLong } from '../../protocol/etcdpb/long-id.ts';
import type { KeyValue } from '../../state/mvcc/stored-key-value.ts';

export interface Change extends KeyValue {
	readonly isDeletion: boolean;
}

export function changeOf(kv: mvccpb.KeyValue.$Properties, isDeletion = false): Change {
	return {
		key: kv.key ?? EMPTY_BYTES,
		value: kv.value?.length ? kv.value : EMPTY_BYTES,
		lease: kv.lease ? bigintFromLong(kv.lease) : 0n,
		createRevision: Number(kv.create_revision ?? 0),
		modRevision: Number(kv.mod_revision ?? 0),
		version: Number(kv.version ?? 0),
		isDeletion,
	};
}

/** Returns a string with one character for each byte, for use as the key of a Map. */
export function nameOf(key: Uint8Array): string {
	return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}

export function bytesOf({ key, value }: KeyValue): number {
	return key.length + value.length;
}
