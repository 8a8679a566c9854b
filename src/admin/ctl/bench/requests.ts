/** The measured requests at one member. They use one key, which belongs to this member and this run. Lists read keys that all members share. */
import { randomBytes } from 'node:crypto';
import type Long from 'long';
import { GRPC, isFromLearner, RpcError } from '../../../clients/library/rpc-error.ts';
import type { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { prefixRange } from '../kv/range.ts';
import { KV } from '../methods.ts';
import { rawBytes } from '../raw-text.ts';
import { ResumableWatch } from '../resumable-watch.ts';
import type { Session } from '../session.ts';
import { renew } from '../session-transport.ts';
import { accessHint, callOnce, type Link } from './members.ts';
import { type Options, TIMEOUT_MILLISECONDS_MAX } from './options.ts';
import type { SentRequest } from './result.ts';

export interface Sent {
	/** Resolves to the Raft term of the response. */
	readonly response: Promise<number>;
	/** For a put at a member with watchers: resolves when all of them have the event. */
	readonly event: Promise<void> | null;
}

interface AwaitedEvent {
	watchersLeft: number;
	/** Ends the wait, with an error or with null. */
	readonly end: (error: unknown) => void;
}

/** The keys for lists are written in groups of concurrent puts, which share fsyncs. */
const FILL_PUTS_MAX = 50;

export class MemberRequests {
	readonly link: Link;
	/** The requests that this member does not serve, or not to this user, with the error. */
	readonly refusals = new Map<SentRequest, unknown>();
	readonly #options: Options;
	/** Each has its own connection. The first is that of the link. */
	readonly #sessions: readonly Session[];
	readonly #key: Uint8Array;
	readonly #lease: Long;
	readonly #timeoutMs: number;
	/** Keyed by the number of the put. */
	readonly #awaited = new Map<number, AwaitedEvent>();
	readonly #watches: ResumableWatch[] = [];
	#sent = 0;
	#puts = 0;
	#watchFailure: unknown = null;

	constructor(link: Link, options: Options, lease: Long) {
		this.link = link;
		this.#options = options;
		this.#sessions = Array.from({ length: options.load.connections }, (_, i) => (i === 0 ? link.session : link.session.at(link.url)));
		this.#key = rawBytes(options.prefix + link.id);
		this.#lease = lease;
		this.#timeoutMs = Math.min(link.session.commandMs, TIMEOUT_MILLISECONDS_MAX);
	}

	/** The kinds of request that are measured at this member. */
	get kinds(): readonly SentRequest[] {
		return this.#options.load.requests.filter((name) => !this.refusals.has(name));
	}

	get isWatching(): boolean {
		return this.#watches.length > 0;
	}

	/** Tries each request once, opens the connections, and starts the watchers. Other errors than refusals are left for the run to count. */
	async prepare(): Promise<void> {
		const { watchers } = this.#options.load;
		const noteRefusal = (name: SentRequest) => (error: unknown) => {
			if (isFromLearner(error) || accessHint(error) !== '') {
				this.refusals.set(name, error);
			}
			return null;
		};
		if (this.link.proxy === 'etcd') {
			this.refusals.set('renew', new Error("etcd's gRPC proxy responds to renewals from a timer, and does not forward each of them"));
		}
		// A watcher needs the permission for a get.
		const reads = [...new Set(['get', ...this.kinds] as const)].filter((name) => name !== 'put');
		const [written] = await Promise.all([
			this.#write(this.link.session, this.#key, 0).catch(noteRefusal('put')),
			...reads.map((name) => this.#request(this.link.session, name).catch(noteRefusal(name))),
		]);
		await this.#connect();
		const start_revision = written?.header?.revision ?? longFromNumber(0);
		for (let i = 0; i < watchers && !this.refusals.has('put') && !this.refusals.has('get'); i++) {
			const watch = new ResumableWatch(this.#nextSession(), { key: this.#key, start_revision });
			this.#watches.push(watch);
			this.#receiveEvents(watch).catch((error: unknown) => {
				this.#watchFailure = error;
			});
		}
	}

	/** Writes the keys that the lists of all members read. */
	async fillList(stop: AbortSignal): Promise<void> {
		const { prefix, load } = this.#options;
		for (let lo = 0; lo < load.listKeys && !stop.aborted; lo += FILL_PUTS_MAX) {
			const keys = Array.from({ length: Math.min(FILL_PUTS_MAX, load.listKeys - lo) }, (_, i) => rawBytes(`${prefix}list/${lo + i}`));
			await Promise.all(keys.map((key) => this.#write(this.link.session, key, 0)));
		}
	}

	send(name: SentRequest): Sent {
		const termOf = ({ header }: Pick<pb.PutResponse.$Shape, 'header'>): number => Number(header?.raft_term ?? 0);
		if (name !== 'put') {
			return { response: this.#request(this.#nextSession(), name).then(termOf), event: null };
		}
		const number = ++this.#puts;
		const response = this.#write(this.#nextSession(), this.#key, number).then(termOf);
		response.catch((error: unknown) => this.#awaited.get(number)?.end(error));
		return { response, event: this.isWatching ? this.#eventOf(number) : null };
	}

	/** Leaves the link's own connection open. */
	async close(): Promise<void> {
		for (const watch of this.#watches) {
			watch.end();
		}
		await Promise.all(this.#sessions.slice(1).map((session) => session.close()));
	}

	/** Opens one connection at a time, because each logs in, and a member needs much CPU time to check a password. */
	async #connect(): Promise<void> {
		for (const session of this.#sessions.slice(1)) {
			try {
				await this.#request(session, 'serializableGet');
			} catch (error) {
				// A silent member would delay the run by a timeout for each connection.
				if (error instanceof RpcError && error.code === GRPC.deadlineExceeded) {
					return;
				}
			}
		}
	}

	#nextSession(): Session {
		return this.#sessions[this.#sent++ % this.#sessions.length] ?? this.link.session;
	}

	#write(session: Session, key: Uint8Array, number: number): Promise<pb.PutResponse.$Shape> {
		// Random bytes, so that compression cannot make the write cheaper.
		const value = randomBytes(this.#options.valueBytes);
		value.writeUInt32BE(number);
		return callOnce(session, KV.put, { key, value, lease: this.#lease }, this.#timeoutMs);
	}

	#request(session: Session, name: Exclude<SentRequest, 'put'>): Promise<Pick<pb.RangeResponse.$Shape, 'header'>> {
		if (name === 'renew') {
			return this.#renew(session);
		}
		if (name === 'list') {
			return this.#list(session);
		}
		return callOnce(session, KV.range, { key: this.#key, serializable: name === 'serializableGet' }, this.#timeoutMs);
	}

	async #list(session: Session): Promise<pb.RangeResponse.$Shape> {
		const { prefix, load } = this.#options;
		const { key, end } = prefixRange(`${prefix}list/`);
		const response = await callOnce(session, KV.range, { key, range_end: end }, this.#timeoutMs);
		if (response.kvs?.length !== load.listKeys) {
			throw new Error(`the list has ${response.kvs?.length ?? 0} keys instead of ${load.listKeys}`);
		}
		return response;
	}

	async #renew(session: Session): Promise<pb.LeaseKeepAliveResponse.$Shape> {
		const { message } = await renew(session, this.#lease, this.#timeoutMs);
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
			this.#awaited.set(number, { watchersLeft: this.#watches.length, end });
		});
	}

	async #receiveEvents(watch: ResumableWatch): Promise<void> {
		for await (const { message } of watch.responses()) {
			if (message.canceled === true) {
				throw new Error(`the watch was canceled: ${message.cancel_reason || 'its revision was compacted'}`);
			}
			for (const { kv } of message.events ?? []) {
				const awaited = kv?.value?.length === this.#options.valueBytes ? this.#awaited.get(Buffer.from(kv.value).readUInt32BE()) : undefined;
				if (awaited !== undefined && --awaited.watchersLeft === 0) {
					awaited.end(null);
				}
			}
		}
	}
}
