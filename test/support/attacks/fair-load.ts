/** Well-behaved clients that run during an attack. Each alternately writes and reads its own key over its own connection, and records latencies. */
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { RpcError } from '../clients/grpc-client.ts';
import { isFullForm } from '../full-form.ts';
import { LeanGrpc } from './lean-grpc.ts';

const CLIENTS = 4;
const DEADLINE_MS = 30_000;
/** Timeouts on an overloaded machine are counted, and are not failures. */
const TIMED_OUT = /timed out|deadline exceeded/i;
/** Only the full run compares latencies. The short run only checks that the clients are served, so it leaves the CPU to other tests. */
const PAUSE_MS = isFullForm ? 2 : 20;

export class FairLoad {
	readonly #clients: readonly LeanGrpc[];
	readonly #work: Promise<unknown>;
	readonly #failures: string[] = [];
	readonly #pauseMs: number;
	#timeouts = 0;
	#latencies: number[] = [];
	/** The request that each client has in flight. */
	readonly #current: Promise<void>[] = [];
	#isStopping = false;

	/** `headers` are sent with each request, for example a token. `pauseMs` is each client's pause between rounds in the short run. */
	constructor(url: string, headers: Readonly<Record<string, string>> = {}, pauseMs = PAUSE_MS) {
		this.#pauseMs = isFullForm ? PAUSE_MS : pauseMs;
		this.#clients = Array.from({ length: CLIENTS }, () => new LeanGrpc(url, headers));
		this.#work = Promise.all(this.#clients.map((client, i) => this.#run(client, i)));
	}

	get requests(): number {
		return this.#latencies.length;
	}

	/** The number of requests that timed out so far, on the server or in the client. */
	get timeouts(): number {
		return this.#timeouts;
	}

	/** All other errors so far, including wrong responses. */
	get failures(): readonly string[] {
		return this.#failures;
	}

	/** Returns and resets the latencies in milliseconds since the last call. Waits for the requests in flight first, which may be the slowest. */
	async take(): Promise<readonly number[]> {
		await Promise.all(this.#current);
		const latencies = this.#latencies;
		this.#latencies = [];
		return latencies;
	}

	async takeP99(): Promise<number> {
		return p99Of(await this.take());
	}

	async stop(): Promise<void> {
		this.#isStopping = true;
		await this.#work;
		for (const client of this.#clients) {
			client.close();
		}
	}

	async #run(client: LeanGrpc, i: number): Promise<void> {
		for (let n = 0; !this.#isStopping; n++) {
			const key = Buffer.from(`fair/${i}`);
			const put = pb.PutRequest.encode({ key, value: Buffer.from(String(n)) }).finish();
			await this.#time(i, () => client.call('/etcdserverpb.KV/Put', put, DEADLINE_MS));
			await this.#time(i, async () => {
				const response = await client.call('/etcdserverpb.KV/Range', pb.RangeRequest.encode({ key }).finish(), DEADLINE_MS);
				const found = Buffer.from(pb.RangeResponse.decode(response).kvs[0]?.value ?? '').toString();
				if (found !== String(n) && this.#timeouts === 0) {
					throw new Error(`read ${found} after writing ${n}`);
				}
			});
			await new Promise((resolve) => setTimeout(resolve, this.#pauseMs));
		}
	}

	#time(i: number, send: () => Promise<unknown>): Promise<void> {
		const request = this.#measure(send);
		this.#current[i] = request;
		return request;
	}

	async #measure(send: () => Promise<unknown>): Promise<void> {
		const began = performance.now();
		try {
			await send();
			this.#latencies.push(performance.now() - began);
		} catch (error) {
			if (error instanceof RpcError && TIMED_OUT.test(error.message)) {
				this.#timeouts += 1;
				return;
			}
			this.#failures.push(String(error));
		}
	}
}

export function p99Of(latencies: readonly number[]): number {
	const sorted = latencies.toSorted((a, b) => a - b);
	return sorted[Math.floor(sorted.length * 0.99)] ?? Number.NaN;
}
