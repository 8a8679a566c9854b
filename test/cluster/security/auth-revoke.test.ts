/**
 * Revokes a user's access while the user watches and writes on three members. Writes are authorized when they are applied, so no member accepts a
 * write that starts after the revocation was acknowledged. A new watch is authorized against the local member's applied state: it is rejected
 * immediately on the member that acknowledged the revocation, and on the others once they have served a linearizable read. An open watch receives
 * no later write. The same cases run against etcd, whose open watches continue.
 */
// Tier: extended
// Placement: own
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { AuthClient, type Outcome, prefixEnd } from '../../support/clients/auth-client.ts';
import type { WatchStreamClient } from '../../support/clients/watch-stream.ts';
import { type Cluster, startCluster } from '../../support/members/cluster.ts';
import { type Member, startEtcd } from '../../support/members/member.ts';

const CHEAP = { flags: { 'bcrypt-cost': '4' } };
const PUTS_BEFORE = 5;
const DENIED = /permission denied/;
const OLD = /revision of auth store is old/;
const NO_TOKEN = /invalid auth token/;
const encoder = new TextEncoder();

interface Revocation {
	readonly method: string;
	readonly request: (name: string) => Uint8Array;
	readonly refusal: RegExp;
}

const REVOCATIONS: Readonly<Record<string, Revocation>> = {
	'a role is revoked': {
		method: 'UserRevokeRole',
		request: (name) => pb.AuthUserRevokeRoleRequest.encode({ name, role: name }).finish(),
		refusal: DENIED,
	},
	'a permission is revoked': {
		method: 'RoleRevokePermission',
		request: (role) =>
			pb.AuthRoleRevokePermissionRequest.encode({ role, key: encoder.encode(`${role}/`), range_end: prefixEnd(`${role}/`) }).finish(),
		refusal: DENIED,
	},
	'a role is deleted': { method: 'RoleDelete', request: (role) => pb.AuthRoleDeleteRequest.encode({ role }).finish(), refusal: DENIED },
	'a password is changed': {
		method: 'UserChangePassword',
		request: (name) => pb.AuthUserChangePasswordRequest.encode({ name, password: 'another' }).finish(),
		refusal: NO_TOKEN,
	},
	'a user is deleted': { method: 'UserDelete', request: (name) => pb.AuthUserDeleteRequest.encode({ name }).finish(), refusal: NO_TOKEN },
};

/** A client for each member of one cluster, and root's token. */
interface Subject {
	readonly clients: readonly AuthClient[];
	readonly root: string;
	/** Another error for a write that overlaps the revocation. */
	readonly alsoInFlight?: RegExp;
	readonly keepsWatches?: boolean;
}

let cluster: Cluster;
let etcd: Member;
let quorateSubject: Subject;
let etcdSubject: Subject;

before(async () => {
	[cluster, etcd] = await Promise.all([startCluster(3, CHEAP), startEtcd(CHEAP)]);
	[quorateSubject, etcdSubject] = await Promise.all([subjectOf(cluster.members), subjectOf([etcd])]);
	// etcd deletes a user before it drops the user's tokens. A write that arrives in between has a valid token, but no permission.
	etcdSubject = { ...etcdSubject, alsoInFlight: DENIED, keepsWatches: true };
});

after(async () => {
	for (const client of [...quorateSubject.clients, ...etcdSubject.clients]) {
		client.close();
	}
	await cluster.destroy();
	await etcd.stop();
});

async function subjectOf(members: readonly Member[]): Promise<Subject> {
	const clients = members.map((member) => new AuthClient(member.clientUrl));
	return { clients, root: await firstOf(clients).enable('root-password') };
}

function firstOf<T>([first]: readonly T[]): T {
	assert.ok(first !== undefined, 'the list is empty');
	return first;
}

/** Sends sequential puts until one is rejected. */
class Writer {
	readonly ended: Promise<Outcome>;
	readonly enough: Promise<void>;
	done = 0;
	/** The number of puts that started after the revocation was acknowledged and still succeeded. */
	doneAfterRevocation = 0;
	isRevoked = false;

	constructor(client: AuthClient, key: string, token: string) {
		let signalEnough = (): void => {};
		this.enough = new Promise((resolve) => {
			signalEnough = resolve;
		});
		this.ended = this.#write(client, key, token, signalEnough);
	}

	async #write(client: AuthClient, key: string, token: string, signalEnough: () => void): Promise<Outcome> {
		for (;;) {
			const { isRevoked } = this;
			const outcome = await client.put(key, token);
			if (OLD.test(outcome.message)) {
				// The put was in flight when the auth revision changed. Clients retry in that case.
				continue;
			}
			if (outcome.status !== 0) {
				signalEnough();
				return outcome;
			}
			this.done += 1;
			this.doneAfterRevocation += Number(isRevoked);
			if (this.done === PUTS_BEFORE) {
				signalEnough();
			}
		}
	}
}

async function openWatch(client: AuthClient, token: string, prefix: string): Promise<WatchStreamClient> {
	const watch = client.watch(token);
	watch.create({ key: encoder.encode(prefix), range_end: prefixEnd(prefix) });
	assert.equal((await watch.next()).created, true);
	return watch;
}

/** Counts the events up to and including the one for `key`. Throws if the watch ends first. */
async function countUntil(watch: WatchStreamClient, key: string): Promise<number> {
	for (let count = 0; ;) {
		const { events, canceled, cancel_reason } = await watch.next();
		if (canceled) {
			throw new Error(cancel_reason);
		}
		for (const { kv } of events) {
			count += 1;
			if (Buffer.from(kv?.key ?? '').toString() === key) {
				return count;
			}
		}
	}
}

/** Opens a watch. Returns the member's reason for rejecting it, or 'allowed'. */
async function refusalOfWatch(client: AuthClient, token: string, prefix: string): Promise<string> {
	const watch = client.watch(token);
	watch.create({ key: encoder.encode(prefix), range_end: prefixEnd(prefix) });
	try {
		const { canceled, cancel_reason: reason } = await watch.next();
		return canceled ? `canceled: ${reason}` : 'allowed';
	} catch (error) {
		return String(error);
	} finally {
		watch.cancel();
	}
}

async function checkRevocation(
	{ clients, root, alsoInFlight, keepsWatches }: Subject,
	name: string,
	{ method, request, refusal }: Revocation,
): Promise<void> {
	const first = firstOf(clients);
	const prefix = `${name}/`;
	await first.addOwner(name, 'password', prefix, root);
	const token = await first.login(name, 'password');
	const watches = await Promise.all(clients.map((client) => openWatch(client, token, prefix)));
	const writers = clients.map((client, i) => new Writer(client, `${prefix}${i}`, token));
	await Promise.all(writers.map(({ enough }) => enough));
	await first.change(method, request(name), root);
	for (const writer of writers) {
		writer.isRevoked = true;
	}
	const atOnce = await refusalOfWatch(first, token, prefix);
	const ends = await Promise.all(writers.map(({ ended }) => ended));
	for (const [i, client] of clients.entries()) {
		const { message } = ends[i];
		assert.ok(refusal.test(message) || alsoInFlight?.test(message), `a write is rejected with the expected error, got ${message}`);
		assert.match((await client.put(prefix, token)).message, refusal, 'a later write is rejected with the expected error');
		assert.equal((await client.get('other', root)).status, 0);
		assert.match((await client.get(prefix, token)).message, refusal, 'a read is rejected with the expected error');
		assert.notEqual(await refusalOfWatch(client, token, prefix), 'allowed', 'a new watch is rejected');
	}
	assert.notEqual(atOnce, 'allowed', 'the member that acknowledged the revocation rejects new watches');
	assert.deepEqual(
		writers.map(({ doneAfterRevocation }) => doneAfterRevocation),
		writers.map(() => 0),
		'no put that started after the revocation succeeds',
	);
	assert.equal((await first.put(`${prefix}last`, root)).status, 0);
	const total = writers.reduce((sum, { done }) => sum + done, 0);
	for (const watch of watches) {
		const count = countUntil(watch, `${prefix}last`);
		if (keepsWatches) {
			assert.equal(await count, total + 1, 'an open watch receives every successful put, including later ones');
		} else {
			await assert.rejects(count, refusal === DENIED ? DENIED : /users or roles have changed/);
		}
		watch.cancel();
	}
}

for (const [i, [what, revocation]] of Object.entries(REVOCATIONS).entries()) {
	test(`auth: revoke: ${what} while its user watches and writes on three members: new requests are rejected, open watches end`, async () => {
		await checkRevocation(quorateSubject, `user${i}`, revocation);
	});

	test(`auth: revoke: ${what}: Debian's etcd rejects the same requests`, async () => {
		await checkRevocation(etcdSubject, `user${i}`, revocation);
	});
}
