/** Encodes etcdserverpb.ResponseHeader. The cluster ID and member ID never change, so they are encoded only once. */
import { varint64Size, writeVarint64 } from '../../base/varint.ts';
import { numberFieldSize } from '../../state/mvcc/stored-key-value.ts';
import { ProtoWriter } from './proto-writer.ts';

const TAG_HEADER = 0x0a;
const TAG_CLUSTER_ID = 0x08;
const TAG_MEMBER_ID = 0x10;
const TAG_REVISION = 0x18;
const TAG_RAFT_TERM = 0x20;

/** One writer per thread is enough, because encoding is never reentrant. */
const headerWriter = new ProtoWriter();

/** The two encoded ID fields, from `makeHeaderIds`. */
export type HeaderIds = Uint8Array;

export interface ResponseHeader {
	readonly ids: HeaderIds;
	/** The keyspace revision after the request. 0 omits the field. */
	readonly revision: number;
	readonly term: number;
}

export function makeHeaderIds(clusterId: bigint, memberId: bigint): HeaderIds {
	const bytes = new Uint8Array(2 + varint64Size(clusterId) + varint64Size(memberId));
	bytes[0] = TAG_CLUSTER_ID;
	const end = writeVarint64(bytes, 1, clusterId);
	bytes[end] = TAG_MEMBER_ID;
	writeVarint64(bytes, end + 1, memberId);
	return bytes;
}

/** Writes the header as the field with this tag. */
export function writeHeader(writer: ProtoWriter, tag: number, header: ResponseHeader): void {
	writer.head(tag, header.ids.length + numberFieldSize(header.revision) + numberFieldSize(header.term));
	writeFields(writer, header);
}

function writeFields(writer: ProtoWriter, header: ResponseHeader): void {
	writer.raw(header.ids);
	writer.number(TAG_REVISION, header.revision);
	writer.number(TAG_RAFT_TERM, header.term);
}

/** Encodes only the header, for responses that are encoded elsewhere. */
export function encodeHeader(header: ResponseHeader): Uint8Array {
	writeFields(headerWriter, header);
	return headerWriter.take();
}

/** Encodes the header with its tag. Every response starts with these bytes. That of a compaction, a revocation or an auth command has no others. */
export function encodeHeaderField(header: ResponseHeader): Uint8Array {
	writeHeader(headerWriter, TAG_HEADER, header);
	return headerWriter.take();
}

/** Within a txn response, a header holds only the revision. */
export function writeRevisionHeader(writer: ProtoWriter, tag: number, revision: number): void {
	writer.head(tag, numberFieldSize(revision));
	writer.number(TAG_REVISION, revision);
}
