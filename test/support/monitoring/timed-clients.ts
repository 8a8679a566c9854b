/** Clients of gRPC, the JSON gateway and v2 that count and time their own requests. */
import { once } from 'node:events';
import { request as sendHttp } from 'node:http';
import { connect } from 'node:http2';
import { finished } from 'node:stream/promises';
import { etcdserverpb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { prefixEnd } from '../clients/auth-client.ts';
import { delay } from '../eventually.ts';
import type { Member } from '../members/member.ts';

export type Api = 'gRPC' | 'JSON' | 'v2';

/** Sends requests at a steady rate, without waiting for the responses, and records those that succeed. */
export class TimedClient {
	readonly #ended: { readonly at: number; readonly milliseconds: number }[] = [];
	readonly #timer: NodeJS.Timeout;

	constructor(perSecond: number, send: () => Promise<unknown>) {
		this.#timer = setInterval(() => {
			const began = performance.now();
			const record = (): void => void this.#ended.push({ at: performance.now(), milliseconds: performance.now() - began });
			// Requests fail while the member is down.
			send().then(record, () => {});
		}, 1_000 / perSecond);
	}

	/** The rate and the median duration of the requests that ended in the last `seconds`. */
	figures(seconds: number): { readonly perSecond: number; readonly p50: number } {
		const recent = this.#ended.filter(({ at }) => performance.now() - at <= 1_000 * seconds);
		const durations = recent.map(({ milliseconds }) => milliseconds).sort((a, b) => a - b);
		return { perSecond: recent.length / seconds, p50: durations[Math.floor(durations.length / 2)] ?? 0 };
	}

	stop(): void {
		clearInterval(this.#timer);
	}
}

export async function putV2({ clientUrl }: Member, key: string, value: string, headers: Record<string, string> = {}): Promise<void> {
	await mustSucceed(fetch(`${clientUrl}/v2/keys${key}`, { method: 'PUT', headers, body: new URLSearchParams({ value }) }));
}

export async function getJson({ clientUrl }: Member, key: string): Promise<void> {
	await mustSucceed(fetch(`${clientUrl}/v3/kv/range`, { method: 'POST', body: JSON.stringify({ key: btoa(key) }) }));
}

async function mustSucceed(request: Promise<Response>): Promise<void> {
	const response = await request;
	const text = await response.text();
	if (!response.ok) {
		throw new Error(`status ${response.status}: ${text}`);
	}
}

/** Stores more under the prefix, in v2 and in v3, than the socket buffers of a connection hold. */
export async function fillForListing(member: Member, prefix: string): Promise<void> {
	const value = 'x'.repeat(1_000_000);
	await Promise.all(
		Array.from({ length: 8 }, (_, i) => Promise.all([member.client.put(prefix + i, value, 60_000), putV2(member, prefix + i, value)])),
	);
}

/** Lists the prefix, but waits before it reads the response. Returns the milliseconds up to the last byte. */
export async function listSlowly({ clientUrl }: Member, api: Api, prefix: string, waitMilliseconds: number): Promise<number> {
	const began = performance.now();
	const range = { key: Buffer.from(prefix), range_end: Buffer.from(prefixEnd(prefix)) };
	if (api === 'gRPC') {
		const session = connect(clientUrl);
		const message = etcdserverpb.RangeRequest.encode(range).finish();
		const stream = session.request({ ':method': 'POST', ':path': '/etcdserverpb.KV/Range', 'content-type': 'application/grpc', te: 'trailers' });
		stream.end(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]));
		await delay(waitMilliseconds);
		await finished(stream.resume());
		session.close();
	} else {
		// A new connection, because the receive buffer of one that has carried a listing can grow to hold the whole next one.
		const options = { method: api === 'v2' ? 'GET' : 'POST', agent: false };
		const request = sendHttp(clientUrl + (api === 'v2' ? `/v2/keys${prefix}` : '/v3/kv/range'), options);
		request.end(api === 'v2' ? '' : JSON.stringify({ key: range.key.toString('base64'), range_end: range.range_end.toString('base64') }));
		const [[response]] = await Promise.all([once(request, 'response'), delay(waitMilliseconds)]);
		await finished(response.resume());
	}
	return performance.now() - began;
}
