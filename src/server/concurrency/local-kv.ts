/**
 * An in-process KV client for the Lock and Election services. Its requests go through the API worker, and are encoded, validated and authorized like
 * those of any other client.
 */

import { EMPTY_BYTES } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import { COMMAND_KIND, type CommandKind } from '../../protocol/command.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import { decodeDeleteRange, decodeTxn } from '../../protocol/etcdpb/kv-codec.ts';
import { encodeLeaseGrant } from '../../protocol/etcdpb/lease-codec.ts';
import { checkDelete, checkTxn } from '../../protocol/etcdpb/validate-kv.ts';
import { type ClientCall, forCall } from '../../protocol/interfaces/proposal-done.ts';
import { checkRange } from '../../state/auth/check.ts';
import { type RangeOperation, type RangeResult, SORT_ORDER, SORT_TARGET } from '../../state/mvcc/operations.ts';
import { readRange } from '../../state/mvcc/range.ts';
import type { Caller } from '../auth/gate.ts';
import type { ServiceContext } from '../grpc/service-context.ts';
import { type Done, ok, refusedWith } from './failure.ts';

const { DeleteRangeRequest, DeleteRangeResponse, TxnRequest, TxnResponse } = etcdserverpb;

/** etcd's default session TTL, used when the caller supplies no lease. */
const SESSION_SECONDS = 60;

export class LocalKv {
	readonly #context: ServiceContext;
	readonly #caller: Caller;
	readonly #call: ClientCall | undefined;

	/** Operations run with the permissions of `caller`, whose credentials are checked again for every read and write. Writes end with `call`. */
	constructor(context: ServiceContext, caller: Caller, call?: ClientCall) {
		this.#context = context;
		this.#caller = caller;
		this.#call = call;
	}

	/** Returns a client for the same caller, whose writes end with another call. */
	withCall(call: ClientCall): LocalKv {
		return new LocalKv(this.#context, this.#caller, call);
	}

	txn(request: etcdserverpb.TxnRequest.$Properties, done: Done<ReturnType<typeof TxnResponse.decode>>): void {
		const bytes = TxnRequest.encode(request).finish();
		const operation = decodeTxn(bytes);
		const refusal = operation === null ? CODES.request_too_large.code : checkTxn(operation, this.#context.options.maxTxnOps);
		this.#propose(COMMAND_KIND.txn, bytes, refusal, (response) => TxnResponse.decode(response), done);
	}

	delete(key: Uint8Array, done: Done<ReturnType<typeof DeleteRangeResponse.decode>>): void {
		const bytes = DeleteRangeRequest.encode({ key }).finish();
		const operation = decodeDeleteRange(bytes);
		const refusal = operation === null ? CODES.request_too_large.code : checkDelete(operation);
		this.#propose(COMMAND_KIND.delete_range, bytes, refusal, (response) => DeleteRangeResponse.decode(response), done);
	}

	/** Passes `lease` to `done`. If `lease` is 0, grants a new lease instead and never renews it, as etcd does. */
	session(lease: bigint, done: Done<bigint>): void {
		if (lease !== 0n) {
			done(ok(lease));
			return;
		}
		const id = this.#context.randomId();
		const body = encodeLeaseGrant({ id, ttl: SESSION_SECONDS });
		this.#propose(COMMAND_KIND.lease_grant, body, CODES.ok.code, () => id, done);
	}

	/** Reads the local store, which has every write acknowledged by this member but may lack writes acknowledged by other members. */
	local(operation: RangeOperation, done: Done<RangeResult>): void {
		this.#context.worker.awaitApplied((code) => this.#read(code, operation, done));
	}

	linearizable(operation: RangeOperation, done: Done<RangeResult>): void {
		this.#context.worker.awaitLinearizable((code) => this.#read(code, operation, done));
	}

	#read(refusal: number, operation: RangeOperation, done: Done<RangeResult>): void {
		const { worker, tables } = this.#context;
		const identity = refusal === CODES.ok.code ? this.#caller.identify() : refusal;
		if (typeof identity === 'number') {
			done(refusedWith(identity));
			return;
		}
		const result = worker.reader.read((view) => {
			const code = checkRange(tables.of(view), identity, operation);
			return code === CODES.ok.code ? readRange(view, operation) : { kind: 'refusal' as const, code };
		});
		done(result.kind === 'refusal' ? refusedWith(result.code) : ok(result));
	}

	#propose<T>(kind: CommandKind, body: Uint8Array, refusal: number, decode: (response: Uint8Array) => T, done: Done<T>): void {
		const identity = this.#caller.identify();
		if (refusal !== CODES.ok.code) {
			done(refusedWith(refusal));
		} else if (typeof identity === 'number') {
			done(refusedWith(identity));
		} else if (body.length > this.#context.options.maxRequestBytes) {
			done(refusedWith(CODES.request_too_large.code));
		} else {
			const respond = (code: number, response: Uint8Array): void => done(code === CODES.ok.code ? ok(decode(response)) : refusedWith(code));
			this.#context.worker.propose(kind, body, forCall(this.#call, respond), identity);
		}
	}
}

export function rangeOf(key: Uint8Array, rangeEnd: Uint8Array = EMPTY_BYTES): RangeOperation {
	return {
		kind: 'range',
		key,
		rangeEnd,
		limit: 0,
		revision: 0,
		sortOrder: SORT_ORDER.none,
		sortTarget: SORT_TARGET.key,
		serializable: false,
		keysOnly: false,
		countOnly: false,
		minModRevision: 0,
		maxModRevision: 0,
		minCreateRevision: 0,
		maxCreateRevision: 0,
	};
}
