/**
 * Clients that send one request at a time and record it. Each uses either one member, or all members round-robin. There are no retries: a request
 * without a response keeps an unknown outcome. One additional client compacts.
 */
import type { Random } from '../../../src/base/random.ts';
import { GrpcClient, RpcError } from '../../support/clients/grpc-client.ts';
import { delay } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';
import type { KvRequest, Operation, Outcome, PutRequest } from '../history.ts';
import { bigRequest, drawRequest } from './draw-request.ts';
import { methodOf, shorten } from './kv-codec.ts';

export interface Endpoint {
	readonly name: string;
	readonly clientUrl: string;
}

const DEADLINE_MS = 3_000;
/** Pause between two requests of a client. The test is about ordering, not load. */
const PAUSE_MS = isFullForm ? 4 : 80;
/** Pause after a request with an unknown outcome, which usually went to a member that is down. */
const FAILED_PAUSE_MS = isFullForm ? 50 : 250;
const COMPACT_EVERY_MS = 200;
const COMPACT_BACK_MAX = 150;

export class KvClients {
	readonly operations: Operation[] = [];
	/** The highest revision in any response so far. */
	revision = 1;
	readonly #random: Random;
	readonly #connections = new Map<string, GrpcClient>();
	readonly #running: Promise<void>[] = [];
	#requests = 0;
	#isStopping = false;

	constructor(random: Random) {
		this.#random = random;
	}

	/** Starts one client, which uses `endpoints` round-robin. */
	start(name: string, endpoints: readonly Endpoint[]): void {
		const mods = new Map<string, number>();
		this.#running.push(
			this.#repeat(async (round) => {
				const request = drawRequest(this.#random, { revision: this.revision, mods }, this.#nameRequest(name));
				const outcome = await this.#send(name, endpointOf(endpoints, round), request);
				remember(mods, request, outcome);
				await delay(outcome.kind === 'unknown' ? FAILED_PAUSE_MS : PAUSE_MS);
			}),
		);
	}

	/** Compacts periodically, but never beyond the revision that `newest` returns. */
	startCompactor(endpoints: readonly Endpoint[], newest: () => number): void {
		this.#running.push(
			this.#repeat(async (round) => {
				await delay(COMPACT_EVERY_MS);
				const revision = newest() - this.#random.below(COMPACT_BACK_MAX);
				if (revision > 1) {
					await this.#send('compactor', endpointOf(endpoints, round), { kind: 'compact', revision });
				}
			}),
		);
	}

	/** Compacts once, at exactly this revision. */
	async compact(endpoint: Endpoint, revision: number): Promise<Outcome> {
		return this.#send('operator', endpoint, { kind: 'compact', revision });
	}

	/** Sends a txn so large that watchers with fragmentation enabled receive it in fragments. */
	async writeBig(endpoint: Endpoint): Promise<Outcome> {
		return this.#send('big', endpoint, bigRequest(this.#nameRequest('big')));
	}

	/** Sends the last write of a run, which every watcher of all keys must see. */
	async writeLast(endpoint: Endpoint): Promise<Outcome> {
		return this.#send('last', endpoint, { kind: 'put', key: 'last', value: this.#nameRequest('last') });
	}

	async stop(): Promise<void> {
		this.#isStopping = true;
		await Promise.all(this.#running);
	}

	close(): void {
		for (const connection of this.#connections.values()) {
			connection.close();
		}
	}

	async #repeat(once: (round: number) => Promise<void>): Promise<void> {
		for (let round = 0; !this.#isStopping; round++) {
			await once(round);
		}
	}

	async #send(client: string, endpoint: Endpoint, request: KvRequest): Promise<Outcome> {
		const connection = this.#connect(client, endpoint);
		const invoked = performance.now();
		let outcome: Outcome;
		try {
			outcome = await connection.call(methodOf(request), request, DEADLINE_MS);
			this.revision = Math.max(this.revision, outcome.revision);
		} catch (error) {
			if (!(error instanceof RpcError)) {
				throw error;
			}
			outcome = { kind: error.outcome, message: error.message };
		}
		this.operations.push({ client, member: endpoint.name, request: shortened(request), invoked, returned: performance.now(), outcome });
		return outcome;
	}

	#connect(client: string, endpoint: Endpoint): GrpcClient {
		const name = `${client} ${endpoint.name}`;
		const connection = this.#connections.get(name) ?? new GrpcClient(endpoint.clientUrl);
		this.#connections.set(name, connection);
		return connection;
	}

	#nameRequest(client: string): string {
		this.#requests++;
		return `${client}:${this.#requests}`;
	}
}

function endpointOf(endpoints: readonly Endpoint[], round: number): Endpoint {
	const endpoint = endpoints[round % endpoints.length];
	if (endpoint === undefined) {
		throw new Error('a client needs at least one endpoint');
	}
	return endpoint;
}

function shortened(request: KvRequest): KvRequest {
	const short = <T extends KvRequest>(part: T): T => (part.kind === 'put' ? { ...part, value: shorten((part as PutRequest).value) } : part);
	return request.kind === 'txn' ? { ...request, success: request.success.map(short), failure: request.failure.map(short) } : short(request);
}

/** Records the mod revisions that a client has learned, for its next compare. */
function remember(mods: Map<string, number>, request: KvRequest, outcome: Outcome): void {
	if (outcome.kind !== 'ok') {
		return;
	}
	const { result, revision } = outcome;
	if (request.kind === 'put') {
		mods.set(request.key, revision);
	}
	const ranges = result.kind === 'txn' ? result.results : [result];
	for (const part of ranges) {
		if (part.kind === 'range') {
			for (const { key, mod } of part.kvs) {
				mods.set(key, mod);
			}
		}
	}
}
