/**
 * Before the proxy creates a watcher, it sends a Range request, called a check. The check verifies that the caller may read the keys. It also returns
 * the current revision, where a watch without a start revision must begin. Concurrent identical checks share one request.
 */
import { setImmediate as nextIteration } from 'node:timers/promises';
import type { Channel } from '../../clients/library/channel.ts';
import { GRPC, RpcError } from '../../clients/library/rpc-error.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import { bigintFromLong } from '../../protocol/etcdpb/long-id.ts';
import { type HeaderIds, makeHeaderIds } from '../../protocol/etcdpb/response-header.ts';

export interface Checked {
	readonly ids: HeaderIds;
	readonly revision: number;
	readonly term: number;
}

/** `refused` means that the caller lacks permission, and `unavailable` that no member responded. */
export type CheckOutcome =
	({ readonly kind: 'allowed' } & Checked) | { readonly kind: 'refused' | 'unavailable'; readonly code: number; readonly text: string };

export interface CheckRequest {
	readonly token: string;
	/** The range, including the namespace prefix. */
	readonly key: Uint8Array;
	readonly rangeEnd: Uint8Array;
}

/** Waits for a check. `resume` is called once the check has an outcome. */
export interface Waiter {
	resume(): void;
}

/** The state of one check, shared by all its waiters. It replaces a promise per waiter, because there can be 100,000 waiters. */
export interface Check {
	/** Null while the check is pending. */
	outcome: CheckOutcome | null;
	readonly waiters: Set<Waiter>;
}

const RANGE = '/etcdserverpb.KV/Range';
const TIMEOUT_MILLISECONDS = 5_000;
const REFUSALS: ReadonlySet<number> = new Set([GRPC.permissionDenied, GRPC.unauthenticated, GRPC.invalidArgument]);

/** Yield to the event loop after resuming this many waiters, so that their watchers are created before more waiters are resumed. */
const RESUME_BATCH_SIZE = 64;

export class WatchChecks {
	readonly #channel: Channel;
	readonly #expectRevision: () => (revision: number) => void;
	/** Checks that have not been sent yet, keyed by token and range. */
	readonly #waiting = new Map<string, Check>();
	readonly #inFlight = new Set<string>();

	/** `expectRevision` is called before each read. The function that it returns receives the revision of the response. */
	constructor(channel: Channel, expectRevision: () => (revision: number) => void) {
		this.#channel = channel;
		this.#expectRevision = expectRevision;
	}

	request(query: CheckRequest, waiter: Waiter): Check {
		const { token, key, rangeEnd } = query;
		const name = token === '' ? '' : `${token}\n${Buffer.from(key).toString('base64')}\n${Buffer.from(rangeEnd).toString('base64')}`;
		let check = this.#waiting.get(name);
		if (check === undefined) {
			check = { outcome: null, waiters: new Set() };
			this.#waiting.set(name, check);
			if (!this.#inFlight.has(name)) {
				void this.#run(name, query);
			}
		}
		check.waiters.add(waiter);
		return check;
	}

	/** A waiter that arrives while a request is in flight must wait for the next request. The in-flight request could return a stale revision. */
	async #run(name: string, query: CheckRequest): Promise<void> {
		this.#inFlight.add(name);
		// Let watch requests that have already been received join this check.
		await nextIteration();
		for (let check = this.#waiting.get(name); check !== undefined; check = this.#waiting.get(name)) {
			this.#waiting.delete(name);
			check.outcome = await this.#checkWithRetries(query);
			let resumed = 0;
			for (const waiter of check.waiters) {
				waiter.resume();
				resumed += 1;
				if (resumed % RESUME_BATCH_SIZE === 0) {
					await nextIteration();
				}
			}
		}
		this.#inFlight.delete(name);
	}

	/** The channel moves to the next member after a timeout or a lost connection, so each member gets one attempt. */
	async #checkWithRetries(query: CheckRequest): Promise<CheckOutcome> {
		let outcome = await this.#check(query);
		for (let attempts = 1; outcome.kind === 'unavailable' && attempts < this.#channel.endpoints.length; attempts++) {
			outcome = await this.#check(query);
		}
		return outcome;
	}

	async #check({ token, key, rangeEnd }: CheckRequest): Promise<CheckOutcome> {
		const request = etcdserverpb.RangeRequest.encode({ key, range_end: rangeEnd, limit: 1, keys_only: true } as never).finish();
		const metadata = token === '' ? {} : { token };
		const onRevision = this.#expectRevision();
		try {
			const response = await this.#channel.unary(RANGE, request, { timeoutMs: TIMEOUT_MILLISECONDS, metadata });
			const { header } = etcdserverpb.RangeResponse.decode(response);
			onRevision(header?.revision?.toNumber() ?? 0);
			return {
				kind: 'allowed',
				ids: makeHeaderIds(header?.cluster_id ? bigintFromLong(header.cluster_id) : 0n, header?.member_id ? bigintFromLong(header.member_id) : 0n),
				revision: header?.revision?.toNumber() ?? 0,
				term: header?.raft_term?.toNumber() ?? 0,
			};
		} catch (error) {
			if (error instanceof RpcError) {
				return { kind: REFUSALS.has(error.code) ? 'refused' : 'unavailable', code: error.code, text: error.message };
			}
			throw error;
		}
	}
}
