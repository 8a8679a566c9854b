/** Caches the HPACK header blocks of upstream calls. A caller sends the same metadata with every call, so most blocks are encoded only once. */
import { BoundedMap } from '../../base/bounded-map.ts';
import { concatBytes } from '../../base/bytes.ts';
import { type LiteralField, literalFields } from '../../net/http2/http-block.ts';
import type { RpcPeer } from '../../protocol/interfaces/rpc-engine.ts';

/** The gRPC metadata keys that are copied from the caller to the cluster. */
export const FORWARDED_METADATA = ['token', 'authorization', 'hasleader', 'client-api-version'] as const;
const BLOCKS_MAX = 4_096;

export class HeaderBlocks {
	readonly #endpoint: URL;
	readonly #blocks = new BoundedMap<string, Uint8Array>(BLOCKS_MAX);

	constructor(endpoint: URL) {
		this.#endpoint = endpoint;
	}

	/** Returns the header block for a call. The caller's deadline is forwarded unchanged. */
	of(path: string, caller: RpcPeer): Uint8Array {
		const values = FORWARDED_METADATA.map((name) => caller.metadata(name));
		const key = `${path}\n${values.join('\n')}`;
		let block = this.#blocks.get(key);
		if (block === undefined) {
			block = this.#make(path, values);
			this.#blocks.set(key, block);
		}
		const timeout = caller.metadata('grpc-timeout');
		return timeout === null ? block : concatBytes([block, literalFields([{ name: 'grpc-timeout', value: timeout }])]);
	}

	#make(path: string, values: readonly (string | null)[]): Uint8Array {
		const metadata = FORWARDED_METADATA.flatMap((name, i): LiteralField[] => {
			const value = values[i] ?? null;
			return value === null ? [] : [{ name, value }];
		});
		return literalFields([
			{ name: ':method', value: 'POST' },
			{ name: ':scheme', value: this.#endpoint.protocol.slice(0, -1) },
			{ name: ':path', value: path },
			{ name: ':authority', value: this.#endpoint.host },
			{ name: 'content-type', value: 'application/grpc' },
			{ name: 'te', value: 'trailers' },
			...metadata,
		]);
	}
}
