/** The driver's clients for the source's other members. They stay open, because a new one costs etcd a TLS handshake and a password check. */
import type { SourceClient } from './source.ts';

export class OtherMembers {
	readonly #source: SourceClient;
	readonly #clients = new Map<string, SourceClient>();
	#isClosed = false;

	constructor(source: SourceClient) {
		this.#source = source;
	}

	/** Returns a client for a member that has just served a linearizable read, or null if it does not respond. The caller must not close it. */
	async reach(endpoint: string): Promise<SourceClient | null> {
		// An old connection may be broken although the member is up.
		const known = this.#clients.get(endpoint);
		if (known !== undefined && (await this.#check(known))) {
			return known;
		}
		if (this.#isClosed) {
			return null;
		}
		const client = this.#source.at(endpoint);
		this.#clients.set(endpoint, client);
		return (await this.#check(client)) ? client : null;
	}

	close(): void {
		this.#isClosed = true;
		for (const client of this.#clients.values()) {
			client.close();
		}
		this.#clients.clear();
	}

	/** Drops the client if its member does not respond. */
	async #check(client: SourceClient): Promise<boolean> {
		try {
			await client.head();
			return true;
		} catch {
			client.close();
			this.#clients.delete(client.endpoint);
			return false;
		}
	}
}
