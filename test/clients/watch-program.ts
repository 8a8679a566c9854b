/**
 * Runs raw Watch streams and writes against one system. It records the responses as text without cluster and member IDs, so that two systems can be
 * compared.
 */
import { Client, credentials } from '@grpc/grpc-js';
import { type DecodedWatchResponse, WatchStreamClient } from '../support/clients/watch-stream.ts';
import type { Member } from '../support/members/member.ts';

const BIG_MESSAGE = 64 * 2 ** 20;

export class WatchProgram {
	readonly member: Member;
	readonly seen: string[] = [];
	readonly #client: Client;
	readonly #streams: WatchStreamClient[] = [];

	constructor(member: Member) {
		this.member = member;
		this.#client = new Client(new URL(member.clientUrl).host, credentials.createInsecure(), {
			'grpc.use_local_subchannel_pool': 1,
			'grpc.max_receive_message_length': BIG_MESSAGE,
		});
	}

	open(headers: Readonly<Record<string, string>> = {}): WatchStreamClient {
		const stream = new WatchStreamClient(this.#client, headers);
		this.#streams.push(stream);
		return stream;
	}

	/** Records the next `count` responses of the stream in `seen`. */
	async record(stream: WatchStreamClient, count = 1): Promise<void> {
		for (let i = 0; i < count; i++) {
			this.seen.push(formatResponse(await stream.next()));
		}
	}

	/** Records a watcher's creation, and its events up to revision `last` as one response (known-differences.md, `watch-batches`). */
	async recordHistory(stream: WatchStreamClient, last: number): Promise<void> {
		await this.record(stream);
		const response = await stream.next();
		while (Number(response.events.at(-1).kv.mod_revision) < last) {
			response.events.push(...(await stream.next()).events);
		}
		this.seen.push(formatResponse(response));
	}

	/** Returns the revision of the put. */
	put(key: string, value: string): Promise<number> {
		return this.member.client.put(key, value);
	}

	close(): void {
		for (const stream of this.#streams) {
			stream.cancel();
		}
		this.#client.close();
	}
}

export function bytes(text: string): Uint8Array {
	return new TextEncoder().encode(text);
}

/** Returns the range end for all keys with this prefix. */
export function prefixEnd(text: string): Uint8Array {
	const end = bytes(text);
	end[end.length - 1] = (end.at(-1) ?? 0) + 1;
	return end;
}

export function formatResponse(response: DecodedWatchResponse): string {
	const { header, watch_id, created, canceled, compact_revision, cancel_reason, fragment, events } = response;
	const parts = [
		`revision ${header?.revision}`,
		`watch ${watch_id}`,
		created ? 'created' : '',
		canceled ? 'canceled' : '',
		compact_revision.isZero() ? '' : `compacted ${compact_revision}`,
		cancel_reason === '' ? '' : JSON.stringify(cancel_reason),
		fragment ? 'fragment' : '',
		...events.map(({ type, kv, prev_kv }) => `${type === 1 ? 'DELETE' : 'PUT'} ${showKv(kv)}${prev_kv ? ` before ${showKv(prev_kv)}` : ''}`),
	];
	return parts.filter((part) => part !== '').join(' · ');
}

function showKv(kv: DecodedWatchResponse['events'][number]['kv']): string {
	const value = Buffer.from(kv?.value ?? []).toString();
	const shown = value.length > 20 ? `${value.length} bytes` : value;
	return `${Buffer.from(kv?.key ?? []).toString()}=${shown} (${kv?.create_revision} ${kv?.mod_revision} ${kv?.version} ${kv?.lease})`;
}
