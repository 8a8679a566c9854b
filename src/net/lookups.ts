/**
 * Resolves the names of peers with the system's resolver, and falls back to the last known result, so that members can reconnect during a DNS outage.
 * An outdated address cannot connect the wrong member: TLS still verifies the name, and both sides compare the cluster and member IDs.
 *
 * A lookup cannot be canceled, and holds a thread of libuv's pool until the resolver gives up. libuv lends at most half of the pool to lookups, so
 * fsyncs continue. Callers share the pending lookup of a name, so the queue for that half stays short.
 */

import dns from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';
import { promisify } from 'node:util';
import { BoundedMap } from '../base/bounded-map.ts';
import type { LookupMessage } from '../protocol/thread-messages.ts';
import { Broadcast } from '../runtime/threads/broadcast.ts';
import type { Lookups } from './tls/certificate-rules.ts';

type Result = readonly string[] | Error;

/** After this time, the last result is used instead of a pending lookup. The lookup continues, and its result serves the next caller. */
const FALLBACK_MILLISECONDS = 200;
/** How long a certificate check waits for the first lookup of a name. */
const CHECK_MILLISECONDS = 5_000;
/** An announced address is tried first for this long. DNS caches in Kubernetes keep a record for 30 s. */
const ANNOUNCED_MILLISECONDS = 60_000;
/** Beyond this number, the oldest result is dropped. */
const RESULTS_MAX = 1_024;

/** The last successful result of each query, or its last error if it has never succeeded. */
const known = new BoundedMap<string, Result>(RESULTS_MAX);
const announced = new Map<string, { readonly address: string; readonly until: number }>();
const pending = new Map<string, { readonly done: Promise<Result>; readonly overdue: Promise<void> }>();

/** The threads share their results, because an API worker may first need a peer's address during an outage, when that peer becomes the leader. */
const threads = new Broadcast('lookups', onShared);
threads.post({ kind: 'resend' });

/** The `lookup` option for a socket with `autoSelectFamily`, which requests all addresses. */
export const lookupPeer: LookupFunction = (name, { hints = 0 }, done) => {
	void withAnnounced(name, addressesOf(name, hints)).then((result) => {
		if (result instanceof Error) {
			done(result, []);
		} else {
			const addresses = result.map((address) => ({ address, family: isIP(address) }));
			done(null, addresses);
		}
	});
};

/** Makes all threads try `address` first for a while, because DNS caches may still return the name's former address. Repeating it has no effect. */
export function announceAddress(name: string, address: string): void {
	if (isIP(address) !== 0 && announced.get(name)?.address !== address && (announced.has(name) || announced.size < RESULTS_MAX)) {
		onShared({ kind: 'announced', name, address });
		threads.post({ kind: 'announced', name, address });
	}
}

async function withAnnounced(name: string, lookup: Promise<Result>): Promise<Result> {
	const entry = announced.get(name);
	if (entry === undefined || performance.now() >= entry.until) {
		return lookup;
	}
	const result = await Promise.race([lookup, after(FALLBACK_MILLISECONDS)]);
	return [...new Set([entry.address, ...(result === undefined || result instanceof Error ? [] : result)])];
}

export const SYSTEM_LOOKUPS: Lookups = {
	addressesOf: (name) => orNone(addressesOf(name, 0)),
	namesOf: (address) => orNone(resolve(`name ${address}`, async () => [(await dns.promises.lookupService(address, 0)).hostname])),
};

function addressesOf(name: string, hints: number): Promise<Result> {
	return resolve(`addresses ${hints} ${name}`, async () => (await promisify(dns.lookup)(name, { all: true, hints })).map(({ address }) => address));
}

function resolve(key: string, query: () => Promise<readonly string[]>): Promise<Result> {
	const lookup = pending.get(key) ?? { done: run(key, query), overdue: after(FALLBACK_MILLISECONDS) };
	pending.set(key, lookup);
	return Promise.race([lookup.done, lookup.overdue.then(() => known.get(key) ?? lookup.done)]);
}

async function run(key: string, query: () => Promise<readonly string[]>): Promise<Result> {
	const result = await query().catch((error: unknown) => (error instanceof Error ? error : new Error(String(error))));
	pending.delete(key);
	if (result instanceof Error) {
		const last = known.get(key);
		return remember(key, last === undefined || last instanceof Error ? result : last);
	}
	threads.post({ kind: 'resolved', key, result });
	return remember(key, result);
}

function remember(key: string, result: Result): Result {
	known.set(key, result);
	return result;
}

function onShared(message: LookupMessage): void {
	if (message.kind === 'announced') {
		announced.set(message.name, { address: message.address, until: performance.now() + ANNOUNCED_MILLISECONDS });
		return;
	}
	if (message.kind === 'resolved') {
		remember(message.key, message.result);
		return;
	}
	for (const [key, result] of known) {
		if (!(result instanceof Error)) {
			threads.post({ kind: 'resolved', key, result });
		}
	}
}

/** Returns an empty list if the lookup fails or times out. */
async function orNone(lookup: Promise<Result>): Promise<readonly string[]> {
	const result = await Promise.race([lookup, after(CHECK_MILLISECONDS)]);
	return result === undefined || result instanceof Error ? [] : result;
}

function after(milliseconds: number): Promise<undefined> {
	return new Promise((done) => void setTimeout(() => done(undefined), milliseconds).unref());
}
