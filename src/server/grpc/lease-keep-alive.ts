/**
 * One LeaseKeepAlive stream. Renewals are pipelined, so a client with many leases does not wait for each in turn. As in etcd, responses are sent in
 * request order. Renewing a lease that does not exist returns a TTL of 0 and does not end the stream.
 */

import { copyBytes } from '../../base/bytes.ts';
import { CODES, codeRow, GRPC } from '../../base/error-codes.ts';
import { KEEP_ALIVES_INFLIGHT_MAX, KEEP_ALIVES_MAX } from '../../base/limits.ts';
import { decodeLeaseKeepAlive, encodeLeaseKeepAliveResponse } from '../../protocol/etcdpb/lease-codec.ts';
import type { RpcStream, RpcStreamEvents } from '../../protocol/interfaces/rpc-engine.ts';
import { checkLeaseRenewal } from '../../state/auth/check-lease.ts';
import type { Caller } from '../auth/gate.ts';
import { endWithCode, headerAt, type ServiceContext, UNREADABLE_MESSAGE } from './service-context.ts';

/** `response` is null until the lessor has replied. */
interface Renewal {
	readonly id: bigint;
	/** The encoded request, kept for the audit log. */
	readonly request: Uint8Array;
	response: Uint8Array | null;
}

export class KeepAliveStream implements RpcStreamEvents {
	readonly #context: ServiceContext;
	readonly #stream: RpcStream;
	readonly #caller: Caller;
	/** Renewals that have been started but whose responses have not been sent yet, oldest first. */
	#inFlight: Renewal[] = [];
	/** Renewals that have not been started yet. */
	#waiting: Renewal[] = [];
	#isClogged = false;
	#isHalfClosed = false;
	#isOver = false;

	constructor(context: ServiceContext, stream: RpcStream, caller: Caller) {
		this.#context = context;
		this.#stream = stream;
		this.#caller = caller;
	}

	message(bytes: Uint8Array): void {
		if (this.#isOver) {
			return;
		}
		const parsed = decodeLeaseKeepAlive(bytes);
		if (parsed === null) {
			this.#isOver = true;
			this.#stream.end(GRPC.internal, UNREADABLE_MESSAGE);
		} else if (this.#waiting.length >= KEEP_ALIVES_MAX) {
			this.#fail(CODES.too_many_requests.code);
		} else {
			this.#waiting.push({ id: parsed.id, request: copyBytes(bytes), response: null });
			this.#startWaiting();
		}
	}

	/** Returns false, and ends the stream, if the caller may not renew the lease. */
	#isAllowed({ id, request }: Renewal): boolean {
		const { worker, tables } = this.#context;
		const identity = this.#caller.identify();
		const code = typeof identity === 'number' ? identity : worker.reader.read((view) => checkLeaseRenewal(tables.of(view), identity, view, id));
		if (code === CODES.ok.code) {
			this.#caller.audit(request, '');
			return true;
		}
		this.#caller.audit(request, codeRow(code)?.text ?? '');
		this.#fail(code);
		return false;
	}

	halfClosed(): void {
		this.#isHalfClosed = true;
		this.#send();
	}

	drained(): void {
		this.#isClogged = false;
		this.#send();
	}

	canceled(): void {
		this.#isOver = true;
		this.#inFlight = [];
		this.#waiting = [];
	}

	#startWaiting(): void {
		if (this.#inFlight.length >= KEEP_ALIVES_INFLIGHT_MAX) {
			return;
		}
		const { worker, tables } = this.#context;
		const renewals = this.#waiting.splice(0, KEEP_ALIVES_INFLIGHT_MAX - this.#inFlight.length);
		if (renewals.length === 0) {
			return;
		}
		this.#inFlight.push(...renewals);
		const startAll = (): void => {
			for (const renewal of renewals) {
				if (!this.#isOver && this.#isAllowed(renewal)) {
					this.#start(renewal);
				}
			}
		};
		// Permission to renew a lease depends on its attached keys, so wait until all applied writes are visible in LMDB.
		if (worker.reader.read((view) => tables.of(view).enabled)) {
			worker.awaitApplied((code) => (code === CODES.ok.code ? startAll() : this.#fail(code)));
		} else {
			startAll();
		}
	}

	#start(renewal: Renewal): void {
		const { worker } = this.#context;
		worker.requestLease(renewal.id, true, (code, remaining) => {
			if (code !== CODES.ok.code) {
				this.#fail(code);
				return;
			}
			renewal.response = encodeLeaseKeepAliveResponse(headerAt(this.#context, worker.revision), renewal.id, remaining);
			this.#send();
		});
	}

	#send(): void {
		while (!this.#isOver && !this.#isClogged) {
			const response = this.#inFlight[0]?.response ?? null;
			if (response === null) {
				break;
			}
			this.#inFlight.shift();
			this.#isClogged = !this.#stream.send(response);
		}
		if (this.#isOver) {
			return;
		}
		this.#startWaiting();
		if (this.#isHalfClosed && this.#inFlight.length === 0) {
			this.#isOver = true;
			this.#stream.end(GRPC.ok, '');
		}
	}

	#fail(code: number): void {
		if (!this.#isOver) {
			this.#isOver = true;
			endWithCode(this.#stream, code);
		}
	}
}
