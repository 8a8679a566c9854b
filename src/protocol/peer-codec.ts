/**
 * The binary encoding of Raft messages between members. The outer frame, with length and checksum, is in peer-frame.ts.
 *
 *   0 version (1) | 1 kind | 2 from u32 | 6 to u32 | 10 term u48 | 16 the fields of the kind, in the order of raft/message.ts
 *
 * Indexes, terms and boot IDs are u48. Read contexts are u64. A list of entries or proposals comes last and starts with a u32 count. Each entry has a
 * u32 term delta, a kind byte, a u32 length and the data. A proposal has the same fields except the term delta.
 *
 * Untrusted hosts may reach the peer port. The decoder therefore never throws, and rejects a list count that the remaining bytes cannot hold.
 */
import { assert, must } from '../base/assert.ts';
import type { Index, Slot, Term } from '../base/brand.ts';
import { ByteArena } from '../base/byte-arena.ts';
import type { AppendRequest, Envelope, ForwardPropose, PeerMessage } from '../raft/message.ts';
import { ENTRY_KIND, type Entry, type EntryKind } from '../raft/state.ts';
import { ByteReader, ByteWriter } from './byte-cursor.ts';
import { CHANNEL, type Channel } from './messages.ts';

const VERSION = 1;
const HEADER_BYTES = 16;
const COUNT_BYTES = 4;
const ENTRY_HEADER_BYTES = 9;
const PROPOSAL_HEADER_BYTES = 5;
const ENTRY_KINDS: ReadonlySet<number> = new Set(Object.values(ENTRY_KIND));

type Fields<M> = { readonly [F in Exclude<keyof M, 'kind'>]?: number };

/** The tag and field sizes (in bytes, in wire order) of each message kind. Lists follow the fields. Tags are never reused. */
const KINDS: { readonly [K in PeerMessage['kind']]: { readonly tag: number; readonly fields: Fields<Extract<PeerMessage, { readonly kind: K }>> } } =
	{
		vote_request: { tag: 1, fields: { lastIndex: 6, lastTerm: 6, force: 1 } },
		vote_reply: { tag: 2, fields: { granted: 1 } },
		pre_vote_request: { tag: 3, fields: { lastIndex: 6, lastTerm: 6 } },
		pre_vote_reply: { tag: 4, fields: { granted: 1 } },
		append_request: { tag: 5, fields: { previousIndex: 6, previousTerm: 6, commit: 6 } },
		append_accepted: { tag: 6, fields: { match: 6 } },
		append_rejected: { tag: 7, fields: { rejected: 6, hintIndex: 6, hintTerm: 6 } },
		heartbeat: { tag: 8, fields: { commit: 6, read: 8 } },
		heartbeat_reply: { tag: 9, fields: { read: 8 } },
		timeout_now: { tag: 10, fields: {} },
		forward_propose: { tag: 11, fields: { boot: 6, sequence: 6 } },
		forward_refused: { tag: 12, fields: { boot: 6, sequence: 6, count: 4, code: 2 } },
		forward_read: { tag: 13, fields: { context: 8 } },
		read_reply: { tag: 14, fields: { context: 8, index: 6 } },
		committed: { tag: 15, fields: { index: 6, entryTerm: 6 } },
		timing_request: { tag: 16, fields: { stamp: 6 } },
		timing_reply: { tag: 17, fields: { stamp: 6, silence: 6, fsync: 6, electionTicks: 6 } },
		heartbeat_status: { tag: 18, fields: { read: 8, match: 6, hasWatchers: 1 } },
		commit_promise: { tag: 19, fields: { index: 6 } },
		read_request: { tag: 20, fields: { context: 8, match: 6, membershipIndex: 6 } },
		read_offer: { tag: 21, fields: { context: 8, index: 6 } },
		witness_request: { tag: 22, fields: { context: 8 } },
		witness_reply: { tag: 23, fields: { context: 8 } },
	};

const KIND_BY_TAG = new Map<number, PeerMessage['kind']>(Object.entries(KINDS).map(([kind, { tag }]) => [tag, kind as PeerMessage['kind']]));
const ROWS = new Map(
	Object.entries(KINDS).map(([kind, { tag, fields }]) => {
		const sizes: readonly (readonly [string, number])[] = Object.entries(fields);
		const bytes = sizes.reduce((sum, [, size]) => sum + size, HEADER_BYTES);
		return [kind as PeerMessage['kind'], { tag, bytes, names: sizes.map(([name]) => name), sizes: sizes.map(([, size]) => size) }];
	}),
);

const BLOCK_BYTES = 2 ** 14;
const envelopes = new ByteArena(BLOCK_BYTES);
/** Entries get a separate arena because the in-memory log retains them, whereas an encoded envelope is discarded as soon as it is sent. */
const lists = new ByteArena(BLOCK_BYTES);

export function encodeEnvelope(envelope: Envelope): Uint8Array {
	const { message } = envelope;
	const { tag, bytes, names, sizes } = must(ROWS.get(message.kind), 'a wire layout for the message kind');
	const writer = new ByteWriter(envelopes.takeToFill(bytes + listBytes(message)));
	writer.u8(VERSION);
	writer.u8(tag);
	writer.u32(envelope.from);
	writer.u32(envelope.to);
	writer.u48(envelope.term);
	const values = message as unknown as Readonly<Record<string, number | boolean>>;
	for (let i = 0; i < names.length; i++) {
		writer.number(Number(values[names[i] as string]), sizes[i] as number);
	}
	if (message.kind === 'append_request') {
		writeEntries(writer, message);
	} else if (message.kind === 'forward_propose') {
		writeProposals(writer, message);
	}
	return writer.finish();
}

/** Returns null unless `bytes` is exactly one envelope of this version. Entries and proposals outlive the frame, so they are copied. */
export function decodeEnvelope(bytes: Uint8Array): Envelope | null {
	const reader = new ByteReader(bytes);
	const version = reader.u8();
	const kind = KIND_BY_TAG.get(reader.u8());
	const from = reader.u32() as Slot;
	const to = reader.u32() as Slot;
	const term = reader.u48() as Term;
	if (reader.hasFailed || version !== VERSION || kind === undefined) {
		return null;
	}
	const message = readMessage(reader, kind);
	return reader.isComplete ? { from, to, term, message } : null;
}

/**
 * Appends use the bulk connection. So do empty ones: if they overtook the entries, the follower would reject them, and the leader would send those
 * entries again. All other messages use the control connection, so that they do not queue behind entries.
 */
export function channelOf(message: PeerMessage): Channel {
	return message.kind === 'append_request' ? CHANNEL.bulk : CHANNEL.control;
}

/**
 * True if a newer message of the same kind supersedes this one. Only heartbeats qualify: the commit index never decreases, and a reply to the newest
 * ReadIndex round also confirms all earlier rounds. While any round is pending, every heartbeat carries the newest one.
 */
export function isReplaceable(message: PeerMessage): boolean {
	return message.kind === 'heartbeat';
}

/**
 * True if the encoded message must not arrive after its sender has given up. A late proposal would overwrite newer values, and a late TimeoutNow would
 * depose the leader. A late vote request from the cluster's first election would end the abstention of a member that has lost its data. The sender
 * repeats these messages after a reconnection if they are still wanted.
 */
export function isExpiring(bytes: Uint8Array): boolean {
	return (
		bytes[0] === VERSION && (bytes[1] === KINDS.forward_propose.tag || bytes[1] === KINDS.timeout_now.tag || bytes[1] === KINDS.vote_request.tag)
	);
}

/** True for the messages between witnesses. Reads succeed without them, so nothing would limit how many are queued for a link that is down. */
export function isWitnessMessage(bytes: Uint8Array): boolean {
	return bytes[0] === VERSION && (bytes[1] === KINDS.witness_request.tag || bytes[1] === KINDS.witness_reply.tag);
}

function listBytes(message: PeerMessage): number {
	let bytes = 0;
	if (message.kind === 'append_request') {
		bytes = COUNT_BYTES;
		for (const entry of message.entries) {
			bytes += ENTRY_HEADER_BYTES + entry.data.length;
		}
	} else if (message.kind === 'forward_propose') {
		bytes = COUNT_BYTES;
		for (const proposal of message.proposals) {
			bytes += PROPOSAL_HEADER_BYTES + proposal.length;
		}
	}
	return bytes;
}

function writeEntries(writer: ByteWriter, { previousTerm, entries }: AppendRequest): void {
	writer.u32(entries.length);
	let term = previousTerm;
	for (const entry of entries) {
		writer.u32(entry.term - term);
		writer.u8(entry.kind);
		writer.u32(entry.data.length);
		writer.bytes(entry.data);
		term = entry.term;
	}
}

function writeProposals(writer: ByteWriter, { kinds, proposals }: ForwardPropose): void {
	assert(kinds.length === proposals.length, 'kinds and proposals differ in length');
	writer.u32(proposals.length);
	for (const [at, proposal] of proposals.entries()) {
		writer.u8(kinds[at] as EntryKind);
		writer.u32(proposal.length);
		writer.bytes(proposal);
	}
}

/** Object literal fields are evaluated in source order, which must match the wire order. */
function readMessage(reader: ByteReader, kind: PeerMessage['kind']): PeerMessage {
	switch (kind) {
		case 'vote_request':
			return { kind, lastIndex: reader.u48() as Index, lastTerm: reader.u48() as Term, force: reader.bool() };
		case 'pre_vote_request':
			return { kind, lastIndex: reader.u48() as Index, lastTerm: reader.u48() as Term };
		case 'vote_reply':
		case 'pre_vote_reply':
			return { kind, granted: reader.bool() };
		case 'append_request':
			return readAppend(reader);
		case 'append_accepted':
			return { kind, match: reader.u48() as Index };
		case 'append_rejected':
			return { kind, rejected: reader.u48() as Index, hintIndex: reader.u48() as Index, hintTerm: reader.u48() as Term };
		case 'heartbeat':
			return { kind, commit: reader.u48() as Index, read: reader.u64() };
		case 'heartbeat_reply':
			return { kind, read: reader.u64() };
		case 'heartbeat_status':
			return { kind, read: reader.u64(), match: reader.u48() as Index, hasWatchers: reader.bool() };
		case 'commit_promise':
			return { kind, index: reader.u48() as Index };
		case 'timeout_now':
			return { kind };
		case 'forward_propose':
			return readForward(reader);
		case 'forward_refused':
			return { kind, boot: reader.u48(), sequence: reader.u48(), count: reader.u32(), code: reader.u8() * 256 + reader.u8() };
		case 'read_request':
			return { kind, context: reader.u64(), match: reader.u48() as Index, membershipIndex: reader.u48() as Index };
		case 'forward_read':
		case 'witness_request':
		case 'witness_reply':
			return { kind, context: reader.u64() };
		case 'read_reply':
		case 'read_offer':
			return { kind, context: reader.u64(), index: reader.u48() as Index };
		case 'committed':
			return { kind, index: reader.u48() as Index, entryTerm: reader.u48() as Term };
		case 'timing_request':
			return { kind, stamp: reader.u48() };
		case 'timing_reply':
			return { kind, stamp: reader.u48(), silence: reader.u48(), fsync: reader.u48(), electionTicks: reader.u48() };
	}
}

function readAppend(reader: ByteReader): AppendRequest {
	const previousIndex = reader.u48() as Index;
	const previousTerm = reader.u48() as Term;
	const commit = reader.u48() as Index;
	const list = readList(reader, ENTRY_HEADER_BYTES);
	const entries: Entry[] = [];
	let term = previousTerm as number;
	for (let i = 1; i <= list.count && !list.reader.hasFailed; i++) {
		term += list.reader.u32();
		const kind = readKind(list.reader);
		const data = list.reader.view(list.reader.u32());
		entries.push({ index: (previousIndex + i) as Index, term: term as Term, kind, data });
	}
	requireComplete(reader, list.reader);
	return { kind: 'append_request', previousIndex, previousTerm, entries, commit };
}

function readForward(reader: ByteReader): ForwardPropose {
	const boot = reader.u48();
	const sequence = reader.u48();
	const list = readList(reader, PROPOSAL_HEADER_BYTES);
	const kinds: EntryKind[] = [];
	const proposals: Uint8Array[] = [];
	for (let i = 0; i < list.count && !list.reader.hasFailed; i++) {
		kinds.push(readKind(list.reader));
		proposals.push(list.reader.view(list.reader.u32()));
	}
	requireComplete(reader, list.reader);
	return { kind: 'forward_propose', boot, sequence, kinds, proposals };
}

/** Copies the remainder of the message, so that retained entries do not keep the whole receive buffer alive. */
function readList(reader: ByteReader, itemBytesMin: number): { readonly count: number; readonly reader: ByteReader } {
	const count = reader.u32();
	if (count * itemBytesMin > reader.remaining) {
		reader.fail();
	}
	const remainder = reader.view(reader.remaining);
	return { count, reader: new ByteReader(remainder.length === 0 ? remainder : lists.copy(remainder)) };
}

function requireComplete(reader: ByteReader, list: ByteReader): void {
	if (!list.isComplete) {
		reader.fail();
	}
}

function readKind(reader: ByteReader): EntryKind {
	const kind = reader.u8();
	if (!ENTRY_KINDS.has(kind)) {
		reader.fail();
	}
	return kind as EntryKind;
}
