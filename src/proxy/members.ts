/**
 * Responds to MemberList with the proxy's own address, so that clients do not bypass the proxy. With --resolver-prefix, the response lists all
 * proxies registered under that key prefix. Registrations use etcd's format, which lets etcd and quorate proxies discover each other.
 */

import type { Lease } from '../clients/library/lease.ts';
import type { Client } from '../clients/library/node.ts';
import { aborted } from '../clients/signals.ts';
import { etcdserverpb } from '../protocol/etcdpb/generated/messages.js';
import type { Logger } from '../protocol/interfaces/logger.ts';

export interface MembersOptions {
	readonly client: Client;
	/** The address at which clients reach this proxy. */
	readonly advertised: string;
	readonly hostname: string;
	readonly resolver: { readonly prefix: string; readonly ttlSeconds: number } | null;
}

const RETRY_MILLISECONDS = 1_000;
const REVOKE_MILLISECONDS = 1_000;

/** A registry entry, in the format of etcd's naming package. */
interface Registered {
	readonly Addr?: string;
	readonly Metadata?: unknown;
}

export class ProxyMembers {
	readonly #options: MembersOptions;
	readonly #logger: Logger;
	#registered: readonly { readonly name: string; readonly url: string }[] = [];
	#lease: Lease | null = null;
	#isClosed = false;

	constructor(options: MembersOptions, logger: Logger) {
		this.#options = options;
		this.#logger = logger;
		if (options.resolver !== null) {
			void this.#register(options.resolver);
			void this.#follow(options.resolver.prefix);
		}
	}

	list(): Uint8Array {
		const { advertised, hostname } = this.#options;
		const known = this.#registered.length > 0 ? this.#registered : [{ name: hostname, url: advertised }];
		const members = known.map(({ name, url }) => ({ name, clientURLs: [url] }));
		return etcdserverpb.MemberListResponse.encode({ members } as never).finish();
	}

	/** Deregisters this proxy immediately, so that other proxies do not keep listing it until its lease expires. */
	async close(): Promise<void> {
		this.#isClosed = true;
		await this.#endLease();
		this.#options.client.close();
	}

	/** Revokes the registration lease, which the client library would otherwise renew until the process exits. */
	async #endLease(): Promise<void> {
		const lease = this.#lease;
		this.#lease = null;
		await lease?.revoke({ timeoutMs: REVOKE_MILLISECONDS }).catch(() => {});
	}

	async #register({ prefix, ttlSeconds }: { readonly prefix: string; readonly ttlSeconds: number }): Promise<void> {
		const { client, advertised, hostname } = this.#options;
		while (!this.#isClosed) {
			try {
				const lease = await client.lease(ttlSeconds);
				this.#lease = lease;
				const value = { Op: 0, Addr: advertised, Metadata: JSON.stringify({ name: hostname }) };
				await client.put(`${prefix}/${advertised}`, JSON.stringify(value), { lease });
				this.#logger.log('info', 'registered as a proxy', { address: advertised, prefix, ttl: ttlSeconds });
				await aborted(lease.signal);
			} catch (error) {
				this.#logger.log('warn', 'failed to register as a proxy; retrying', { prefix, reason: String(error) });
				await this.#endLease();
			}
			await new Promise((resolve) => setTimeout(resolve, RETRY_MILLISECONDS).unref());
		}
	}

	async #follow(prefix: string): Promise<void> {
		while (!this.#isClosed) {
			try {
				for await (const { entries } of this.#options.client.follow({ prefix: `${prefix}/` })) {
					this.#registered = [...entries.values()].flatMap(({ text }) => readRegistered(text));
				}
			} catch (error) {
				this.#logger.log('warn', 'failed to watch the registered proxies; retrying', { prefix, reason: String(error) });
			}
			await new Promise((resolve) => setTimeout(resolve, RETRY_MILLISECONDS).unref());
		}
	}
}

/** Parses a registration. Invalid values are ignored, because any client with write access can store anything under the prefix. */
function readRegistered(text: string): readonly { readonly name: string; readonly url: string }[] {
	try {
		const { Addr, Metadata } = JSON.parse(text) as Registered;
		const { name } = JSON.parse(String(Metadata)) as { readonly name?: unknown };
		return typeof Addr === 'string' ? [{ name: String(name ?? ''), url: Addr }] : [];
	} catch {
		return [];
	}
}
