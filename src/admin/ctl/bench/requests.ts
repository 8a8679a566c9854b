/** The measured requests at one member. They all use one key, which belongs to this member and this run. */
import { randomBytes } from 'node:crypto';
import type Long from 'long';
import { GRPC, isFromLearner, RpcError } from '../../../clients/library/rpc-error.ts';
import type { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { KV } from '../methods.ts';
import { rawBytes } from '../raw-text.ts';
import { ResumableWatch } from '../resumable-watch.ts';
import { renew } from '../session-transport.ts';
import { accessHint, callOnce, type Link } from './members.ts';
import { type Options, TIMEOUT_MILLISECONDS_MAX } from './options.ts';
import type { RequestName } from './result.ts';

export type SentRequest = Exclude<RequestName, 'watch'>;

export interface Sent {
	/** Resolves to the Raft term of the response. */
	readonly response: Promise<number>;
	/** For a put at a member with a watcher: resolves when the event arrives. */
	readonly event: Promise<void> | null;
}

export const SENT_REQUESTS: readonly SentRequest[] = ['put', 'get', 'serializableGet', 'renew'];

export class MemberRequests {
	readonly link: Link;
	/** The requests that this member does not serve, or not to this user, with the error. */
	readonly refusals = new Map<SentRequest, unknown>();
	readonly #key: Uint8Array;
	readonly #lease: Long;
	readonly #valueBytes: number;
	readonly #timeoutMs: number;
	/** Keyed by the number of the put. Each function ends the wait for an event, with an error or with null. */
	readonly #awaited = new Map<number, (error: unknown) => void>();
	#puts = 0;
	#revision = 0;
	#watch: ResumableWatch | null = null;
	#watchFailure: unknown = null;

	constructor(link: Link, { prefix, valueBytes }: Options, lease: Long) {
		this.link = link;
		this.#key = rawBytes(prefix + link.id);
		this.#lease = lease;
		this.#valueBytes = valueBytes;
		this.#timeoutMs = Math.min(link.session.commandMs, TIMEOUT_MILLISECONDS_MAX);
	}

	/** Tries each request once, and starts the watcher. Other errors than refusals are left for the run to count. */
	async prepare(): Promise<void> {
		await Promise.all(
			SENT_REQUESTS.map((name) =>
				this.send(name).response.catch((error: unknown) => {
					const isRefused = isFromLearner(error) || accessHint(error) !== '';
					return isRefused ? this.refusals.set(name, error) : null;
				}),
			),
		);
		if (!this.refusals.has('put') && !this.refusals.has('get')) {
			this.#watch = new ResumableWatch(this.link.session, { key: this.#key, start_revision: longFromNumber(this.#revision) });
			this.#receiveEvents(this.#watch).catch((error: unknown) => {
				this.#watchFailure = error;
			});
		}
	}

	send(name: SentRequest): Sent {
		if (name === 'put') {
			return this.#put();
		}
		const { session } = this.link;
		const response =
			name === 'renew' ? this.#renew() : callOnce(session, KV.range, { key: this.#key, serializable: name === 'serializableGet' }, this.#timeoutMs);
		return { response: response.then(({ header }) => Number(header?.raft_term ?? 0)), event: null };
	}

	get isWatching(): boolean {
		return this.#watch !== null;
	}

	stopWatching(): void {
		this.#watch?.end();
	}

	#put(): Sent {
		const number = ++this.#puts;
		// Random bytes, so that compression cannot make the write cheaper.
		const value = randomBytes(this.#valueBytes);
		value.writeUInt32BE(number);
		const response = callOnce(this.link.session, KV.put, { key: this.#key, value, lease: this.#lease }, this.#timeoutMs).then(({ header }) => {
			this.#revision = Number(header?.revision ?? 0);
			return Number(header?.raft_term ?? 0);
		});
		response.catch((error: unknown) => this.#awaited.get(number)?.(error));
		return { response, event: this.isWatching ? this.#eventOf(number) : null };
	}

	async #renew(): Promise<pb.LeaseKeepAliveResponse.$Shape> {
		const { message } = await renew(this.link.session, this.#lease, this.#timeoutMs);
		if (Number(message.TTL ?? 0) <= 0) {
			throw new Error('the lease has expired');
		}
		return message;
	}

	#eventOf(number: number): Promise<void> {
		return new Promise((resolve, reject) => {
			const end = (error: unknown): void => {
				clearTimeout(timer);
				this.#awaited.delete(number);
				error === null ? resolve() : reject(error);
			};
			const timer = setTimeout(() => end(this.#watchFailure ?? new RpcError(GRPC.deadlineExceeded, 'the event did not arrive')), this.#timeoutMs);
			this.#awaited.set(number, end);
		});
	}

	async #receiveEvents(watch: ResumableWatch): Promise<void> {
		for await (const { message } of watch.responses()) {
			if (message.canceled === true) {
				throw new Error(`the watch was canceled: ${message.cancel_reason || 'its revision was compacted'}`);
			}
			for (const { kv } of message.events ?? []) {
				if (kv?.value?.length === this.#valueBytes) {
					this.#awaited.get(Buffer.from(kv.value).readUInt32BE())?.(null);
				}
			}
		}
	}
}
