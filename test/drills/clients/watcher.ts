/** Follows the ledger's keys as a Kubernetes informer does: it resumes after its last revision, and lists again only after a compaction. */
import assert from 'node:assert/strict';
import { checkServerIdentity } from 'node:tls';
import { Client, credentials } from '@grpc/grpc-js';
import type { ClientTls } from '../../support/clients/client-tls.ts';
import type { KvClient } from '../../support/clients/kv-client.ts';
import { WatchStreamClient } from '../../support/clients/watch-stream.ts';
import { LEDGER_KEYS, type Ledger } from './ledger.ts';

export class Watcher {
	readonly #ledger: Ledger;
	#seen = new Set<string>();
	#stream: WatchStreamClient | null = null;
	/** 0 if the keys must be listed first. */
	revision = 0;
	/** The client URL of the member that it follows. */
	endpoint: string | null = null;

	constructor(ledger: Ledger) {
		this.#ledger = ledger;
	}

	/** Runs until the stream ends. */
	async follow(client: KvClient, tls: ClientTls | null, isStopped: () => boolean): Promise<void> {
		if (this.revision === 0) {
			const { kvs, revision } = await client.range(LEDGER_KEYS.from, { rangeEnd: LEDGER_KEYS.to });
			this.#seen = new Set(kvs.map(({ key }) => key));
			this.revision = revision;
		}
		const { host, hostname } = new URL(client.endpoint);
		// grpc-js would send the IP address as the server's name, which Node refuses.
		const verifyOptions = { checkServerIdentity: (_, certificate) => checkServerIdentity(hostname, certificate) };
		const security = tls === null ? credentials.createInsecure() : credentials.createSsl(tls.ca, tls.key, tls.cert, verifyOptions);
		const options = { 'grpc.use_local_subchannel_pool': 1, 'grpc.enable_http_proxy': 0, 'grpc.ssl_target_name_override': 'member' };
		const channel = new Client(host, security, options);
		const stream = new WatchStreamClient(channel);
		this.#stream = stream;
		this.endpoint = client.endpoint;
		stream.create({ key: Buffer.from(LEDGER_KEYS.from), range_end: Buffer.from(LEDGER_KEYS.to), start_revision: this.revision + 1 });
		try {
			for (let isOpen = true; isOpen && !isStopped();) {
				isOpen = this.#receive(await stream.next());
			}
		} finally {
			stream.cancel();
			channel.close();
		}
	}

	get keys(): readonly string[] {
		return [...this.#seen];
	}

	cancel(): void {
		this.#stream?.cancel();
	}

	check(): void {
		const missed = [...this.#ledger.writes].filter(([key, revision]) => revision <= this.revision && !this.#seen.has(key));
		assert.ok(missed.length === 0, `the watch is at revision ${this.revision}, but missed ${missed.length} events, such as ${missed[0]}`);
	}

	/** Returns false if the watch was canceled. */
	#receive({ events, canceled, compact_revision: compacted }): boolean {
		for (const { kv } of events) {
			const revision = Number(kv.mod_revision);
			assert.ok(revision > this.revision, `the watch went from revision ${this.revision} to ${revision}`);
			this.#seen.add(Buffer.from(kv.key).toString());
			this.revision = revision;
		}
		if (Number(compacted) > 0) {
			this.check();
			this.revision = 0;
		}
		return !canceled;
	}
}
