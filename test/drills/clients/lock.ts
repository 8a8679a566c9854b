/** A lock on a lease. A client holds it until it releases it, or until the TTL has passed since it sent its last acknowledged renewal. */
import assert from 'node:assert/strict';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { longFromBigint } from '../../../src/protocol/etcdpb/long-id.ts';
import type { KvClient } from '../../support/clients/kv-client.ts';
import type { LeaseClient } from '../../support/clients/lease-client.ts';
import { delay } from '../../support/eventually.ts';

const KEY = '/app/lock';
const TTL_SECONDS = 10;
const RENEW_MS = 1_000;

export class Lock {
	#holder: { readonly endpoint: string; until: number } | null = null;
	grants = 0;

	/** Takes the lock if it is free, and holds it for as long as `isWanted` accepts the number of renewals. */
	async contend(client: KvClient, leases: LeaseClient, isWanted: (renewals: number) => boolean): Promise<void> {
		if ((await client.get(KEY)) !== null) {
			return;
		}
		const self = { endpoint: client.endpoint, until: expiry() };
		const { id } = await leases.grant(0n, TTL_SECONDS);
		const key = Buffer.from(KEY);
		const compare = [{ key, target: pb.Compare.CompareTarget.CREATE, create_revision: 0 }];
		const { succeeded } = await client.txn({ compare, success: [{ request_put: { key, lease: longFromBigint(id) } }] });
		if (!succeeded || self.until < performance.now()) {
			return;
		}
		assert.ok((this.#holder?.until ?? 0) < performance.now(), `the lock has two holders, at ${this.#holder?.endpoint} and ${self.endpoint}`);
		this.#holder = self;
		this.grants += 1;
		const holds = (): boolean => this.#holder === self && self.until > performance.now();
		for (let renewals = 0; holds() && isWanted(renewals); renewals++) {
			await delay(RENEW_MS);
			const until = expiry();
			const ttl = await leases.renew(id, 2 * RENEW_MS).catch(() => null);
			assert.ok(ttl !== 0 || !holds(), `the lock's lease expired early, at ${self.endpoint}`);
			self.until = ttl > 0 ? until : self.until;
		}
		self.until = 0;
		await leases.revoke(id);
	}

	async isFreeAt(client: KvClient): Promise<boolean> {
		return (await client.get(KEY)) === null;
	}

	/** A restore can discard the lock together with the other writes. */
	forgetHolder(): void {
		this.#holder = null;
	}
}

function expiry(): number {
	return performance.now() + 1_000 * TTL_SECONDS;
}
