/** A raw gRPC client for the Lock and Election services. It returns their responses as text, with IDs masked. */
import { Client, type ClientReadableStream, credentials, type ServiceError } from '@grpc/grpc-js';
import { etcdserverpb as pb, v3electionpb, v3lockpb } from '../../src/protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../src/protocol/etcdpb/long-id.ts';
import { eventually } from '../support/eventually.ts';
import type { Member } from '../support/members/member.ts';

interface Codec<Request, Response> {
	readonly path: string;
	readonly request: { encode(request: Request): { finish(): Uint8Array } };
	readonly response: { decode(bytes: Uint8Array): Response };
}

type RequestOf<T extends { encode(request: never): unknown }> = Parameters<T['encode']>[0];

const { LockRequest, LockResponse, UnlockRequest, UnlockResponse } = v3lockpb;
const { CampaignRequest, CampaignResponse, LeaderRequest, LeaderResponse, ProclaimRequest, ProclaimResponse, ResignRequest, ResignResponse } =
	v3electionpb;
const { LeaseGrantRequest, LeaseGrantResponse, LeaseRevokeRequest, LeaseRevokeResponse } = pb;

const DEADLINE_EXCEEDED = 4;
/** If etcd's services notice the deadline before the client does, they return this text with code 2 (known-differences.md, `deadline-race`). */
const DEADLINE_TEXT = 'context deadline exceeded';
const WITHIN_MS = 20_000;
const identity = (bytes: Buffer): Buffer => bytes;

function isDeadlineExceeded(error: ServiceError | null): boolean {
	return error?.code === DEADLINE_EXCEEDED || error?.details === DEADLINE_TEXT;
}

export class LockProgram {
	readonly member: Member;
	readonly seen: string[] = [];
	readonly #client: Client;
	#observed: ClientReadableStream<Buffer> | null = null;

	constructor(member: Member) {
		this.member = member;
		this.#client = new Client(new URL(member.clientUrl).host, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
	}

	grant(id: number): Promise<string> {
		const request = { ID: longFromNumber(id), TTL: longFromNumber(60) };
		return this.#call({ path: '/etcdserverpb.Lease/LeaseGrant', request: LeaseGrantRequest, response: LeaseGrantResponse }, request);
	}

	revoke(id: number): Promise<string> {
		const codec = { path: '/etcdserverpb.Lease/LeaseRevoke', request: LeaseRevokeRequest, response: LeaseRevokeResponse };
		return this.#call(codec, { ID: longFromNumber(id) });
	}

	lock(name: string, lease: number, withinMs = WITHIN_MS): Promise<string> {
		const request = { name: bytes(name), lease: longFromNumber(lease) };
		return this.#call({ path: '/v3lockpb.Lock/Lock', request: LockRequest, response: LockResponse }, request, withinMs);
	}

	unlock(key: string): Promise<string> {
		return this.#call({ path: '/v3lockpb.Lock/Unlock', request: UnlockRequest, response: UnlockResponse }, { key: bytes(key) });
	}

	campaign(name: string, lease: number, value: string): Promise<string> {
		const request = { name: bytes(name), lease: longFromNumber(lease), value: bytes(value) };
		return this.#call({ path: '/v3electionpb.Election/Campaign', request: CampaignRequest, response: CampaignResponse }, request);
	}

	proclaim(request: RequestOf<typeof ProclaimRequest>): Promise<string> {
		return this.#call({ path: '/v3electionpb.Election/Proclaim', request: ProclaimRequest, response: ProclaimResponse }, request);
	}

	resign(request: RequestOf<typeof ResignRequest>): Promise<string> {
		return this.#call({ path: '/v3electionpb.Election/Resign', request: ResignRequest, response: ResignResponse }, request);
	}

	leader(name: string): Promise<string> {
		return this.#call({ path: '/v3electionpb.Election/Leader', request: LeaderRequest, response: LeaderResponse }, { name: bytes(name) });
	}

	/** From now on, records every observed leader in `seen`. */
	observe(name: string): void {
		const request = Buffer.from(LeaderRequest.encode({ name: bytes(name) }).finish());
		this.#observed = this.#client.makeServerStreamRequest('/v3electionpb.Election/Observe', identity, identity, request);
		this.#observed.on('data', (part: Buffer) => this.seen.push(`observed ${show(LeaderResponse.decode(part))}`));
		// The stream ends with an error when close() cancels it.
		this.#observed.on('error', () => {});
	}

	async observed(count: number): Promise<void> {
		await eventually(() => this.seen.filter((line) => line.startsWith('observed')).length === count, { what: `${count} observed leaders` });
	}

	/** Waits until there are `count` keys under `name`, one for each holder or waiter. */
	async waitForQueueLength(name: string, count: number): Promise<void> {
		const options = { rangeEnd: `${name}0` };
		await eventually(async () => (await this.member.client.range(`${name}/`, options)).count === count, {
			what: `${count} keys in the queue for ${name}`,
		});
	}

	close(): void {
		this.#observed?.cancel();
		this.#client.close();
	}

	#call<Request, Response>(codec: Codec<Request, Response>, request: Request, withinMs = WITHIN_MS): Promise<string> {
		const body = Buffer.from(codec.request.encode(request).finish());
		const deadline = Date.now() + withinMs;
		return new Promise((resolve) => {
			this.#client.makeUnaryRequest(codec.path, identity, identity, body, { deadline }, (error, reply) => {
				if (error !== null || reply === undefined) {
					resolve(isDeadlineExceeded(error) ? 'deadline exceeded' : `${error?.code}: ${error?.details}`);
				} else {
					resolve(show(codec.response.decode(reply)));
				}
			});
		});
	}
}

export function bytes(text: string): Uint8Array {
	return new TextEncoder().encode(text);
}

/**
 * Formats a response with bytes as text and 64-bit integers as decimals. Hides cluster and member IDs, terms, and lease IDs that the server chose.
 */
function show(response: unknown): string {
	const text = JSON.stringify(response, (name, value: unknown) => {
		if (['cluster_id', 'member_id', 'raft_term'].includes(name)) {
			return undefined;
		}
		if (typeof value === 'object' && value !== null && 'type' in value && value.type === 'Buffer' && 'data' in value) {
			return Buffer.from(value.data as number[]).toString();
		}
		return isLong(value) ? ((BigInt(value.high) << 32n) | BigInt(value.low >>> 0)).toString() : value;
	});
	return text.replace(/\/[0-9a-f]{11,16}"/g, '/CHOSEN"').replace(/"lease":"\d{11,}"/g, '"lease":"CHOSEN"');
}

function isLong(value: unknown): value is { readonly high: number; readonly low: number } {
	return typeof value === 'object' && value !== null && 'high' in value && 'low' in value;
}
