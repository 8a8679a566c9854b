/**
 * Applies --namespace to each method: the prefix is added to the keys in requests and stripped from those in responses. Lock and election names are
 * keys too. Methods that are not listed contain no keys.
 */

import { concatBytes, EMPTY_BYTES } from '../base/bytes.ts';
import { rangeOf } from '../clients/library/keys.ts';
import { etcdserverpb, v3electionpb, v3lockpb } from '../protocol/etcdpb/generated/messages.js';
import type { RpcPath } from '../server/rpc-table.ts';
import type { Keyspace } from './watch/link.ts';

export interface Translation {
	/** Throws if the bytes cannot be decoded. */
	request(bytes: Uint8Array): Uint8Array;
	response(bytes: Uint8Array): Uint8Array;
}

export type Translations = Partial<Readonly<Record<RpcPath, Translation>>>;

interface Keyed {
	key?: Uint8Array | null;
	range_end?: Uint8Array | null;
}

interface Named {
	name?: Uint8Array | null;
	key?: Uint8Array | null;
}

interface Codec<Message> {
	decode(bytes: Uint8Array): Message;
	encode(message: Message): { finish(): Uint8Array };
}

type Change<Message> = (message: Message) => void;

const keep = (): void => {};

export function makeTranslations(keyspace: Keyspace): Translations {
	return keyspace.bytes === 0 ? {} : new Translator(keyspace).rows();
}

class Translator {
	readonly #keyspace: Keyspace;
	readonly #range: Change<Keyed> = (range) => {
		const key = range.key ?? EMPTY_BYTES;
		range.range_end = this.#keyspace.rangeEnd(key, range.range_end ?? EMPTY_BYTES);
		range.key = this.#key(key);
	};
	readonly #strip: Change<Keyed | Named> = (kv) => {
		kv.key = (kv.key ?? EMPTY_BYTES).subarray(this.#keyspace.bytes);
	};

	constructor(keyspace: Keyspace) {
		this.#keyspace = keyspace;
	}

	rows(): Translations {
		const pb = etcdserverpb;
		const range = pair(pb.RangeRequest, this.#range, pb.RangeResponse, ({ kvs }) => kvs?.forEach(this.#strip));
		const election = v3electionpb;
		const leader: Change<{ leader?: Named | null }> = (message) => this.#leader(message.leader, true);
		const leading = pair(election.LeaderRequest, this.#name, election.LeaderResponse, ({ kv }) => this.#maybeStrip(kv));
		return {
			'/etcdserverpb.KV/Range': range,
			'/etcdserverpb.KV/RangeStream': {
				request: range.request,
				response: change(pb.RangeStreamResponse, (message) => message.range_response?.kvs?.forEach(this.#strip)),
			},
			'/etcdserverpb.KV/Put': pair(pb.PutRequest, this.#put, pb.PutResponse, ({ prev_kv }) => this.#maybeStrip(prev_kv)),
			'/etcdserverpb.KV/DeleteRange': pair(pb.DeleteRangeRequest, this.#range, pb.DeleteRangeResponse, ({ prev_kvs }) =>
				prev_kvs?.forEach(this.#strip),
			),
			'/etcdserverpb.KV/Txn': pair(
				pb.TxnRequest,
				(txn) => this.#txn(txn),
				pb.TxnResponse,
				(response) => this.#txnResponse(response),
			),
			'/etcdserverpb.Lease/LeaseTimeToLive': pair(pb.LeaseTimeToLiveRequest, keep, pb.LeaseTimeToLiveResponse, (response) => {
				const { bytes } = this.#keyspace;
				const prefix = this.#keyspace.key(EMPTY_BYTES);
				response.keys = (response.keys ?? []).filter((key) => Buffer.compare(key.subarray(0, bytes), prefix) === 0).map((key) => key.subarray(bytes));
			}),
			'/v3lockpb.Lock/Lock': pair(v3lockpb.LockRequest, this.#name, v3lockpb.LockResponse, this.#strip),
			'/v3lockpb.Lock/Unlock': pair(v3lockpb.UnlockRequest, this.#put, v3lockpb.UnlockResponse, keep),
			'/v3electionpb.Election/Campaign': pair(election.CampaignRequest, this.#name, election.CampaignResponse, ({ leader: won }) =>
				this.#leader(won, false),
			),
			'/v3electionpb.Election/Proclaim': pair(election.ProclaimRequest, leader, election.ProclaimResponse, keep),
			'/v3electionpb.Election/Resign': pair(election.ResignRequest, leader, election.ResignResponse, keep),
			'/v3electionpb.Election/Leader': leading,
			'/v3electionpb.Election/Observe': leading,
		};
	}

	readonly #put: Change<{ key?: Uint8Array | null }> = (message) => {
		message.key = this.#key(message.key);
	};
	readonly #name: Change<{ name?: Uint8Array | null }> = (message) => {
		message.name = this.#key(message.name);
	};

	/** An empty key stays empty, so that the cluster rejects the request. */
	#key(key: Uint8Array | null | undefined): Uint8Array {
		return key ? (key.length === 0 ? key : this.#keyspace.key(key)) : EMPTY_BYTES;
	}

	#leader(leader: Named | null | undefined, isRequest: boolean): void {
		if (leader) {
			const translate = (bytes: Uint8Array | null | undefined): Uint8Array =>
				isRequest ? this.#keyspace.key(bytes ?? EMPTY_BYTES) : (bytes ?? EMPTY_BYTES).subarray(this.#keyspace.bytes);
			leader.name = translate(leader.name);
			leader.key = translate(leader.key);
		}
	}

	#maybeStrip(kv: Keyed | null | undefined): void {
		if (kv) {
			this.#strip(kv);
		}
	}

	#txn({ compare, success, failure }: etcdserverpb.TxnRequest.$Properties): void {
		compare?.forEach(this.#range);
		for (const { request_range, request_put, request_delete_range, request_txn } of [...(success ?? []), ...(failure ?? [])]) {
			const range = request_range ?? request_delete_range;
			if (range) {
				this.#range(range);
			} else if (request_put) {
				this.#put(request_put);
			} else if (request_txn) {
				this.#txn(request_txn);
			}
		}
	}

	#txnResponse({ responses }: etcdserverpb.TxnResponse.$Properties): void {
		for (const { response_range, response_put, response_delete_range, response_txn } of responses ?? []) {
			response_range?.kvs?.forEach(this.#strip);
			this.#maybeStrip(response_put?.prev_kv);
			response_delete_range?.prev_kvs?.forEach(this.#strip);
			if (response_txn) {
				this.#txnResponse(response_txn);
			}
		}
	}
}

function pair<Request, Response>(
	request: Codec<Request>,
	changeRequest: Change<Request>,
	response: Codec<Response>,
	changeResponse: Change<Response>,
): Translation {
	return { request: change(request, changeRequest), response: change(response, changeResponse) };
}

function change<Message>(codec: Codec<Message>, work: Change<Message>): (bytes: Uint8Array) => Uint8Array {
	return (bytes) => {
		const message = codec.decode(bytes);
		work(message);
		return codec.encode(message).finish();
	};
}

/** Adds the prefix to keys and ranges. An empty `prefix` leaves keys unchanged. */
export function makeKeyspace(prefix: Uint8Array): Keyspace {
	if (prefix.length === 0) {
		return { bytes: 0, key: (key) => key, rangeEnd: (_, rangeEnd) => rangeEnd };
	}
	const { range_end: end = EMPTY_BYTES } = rangeOf({ prefix });
	return {
		bytes: prefix.length,
		key: (key) => concatBytes([prefix, key]),
		rangeEnd: (_, rangeEnd) => {
			if (rangeEnd.length === 0) {
				return EMPTY_BYTES;
			}
			return rangeEnd.length === 1 && rangeEnd[0] === 0 ? end : concatBytes([prefix, rangeEnd]);
		},
	};
}
