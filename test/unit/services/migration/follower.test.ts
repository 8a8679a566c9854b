/** The follower with watches whose responses the test delivers one by one. */
import assert from 'node:assert/strict';
import { EventEmitter, on } from 'node:events';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { framed } from '../../../../src/clients/library/connection.ts';
import { GRPC, RpcError } from '../../../../src/clients/library/rpc-error.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { Follower, NeedsSnapshot } from '../../../../src/services/migration/follower.ts';
import { Lag } from '../../../../src/services/migration/lag.ts';
import { LocalStore } from '../../../../src/services/migration/local-store.ts';
import { FRAGMENT_BYTES } from '../../../../src/services/migration/watch-fragments.ts';
import { MigratingStore } from '../../state/migration/store.ts';
import { VirtualClock } from './virtual-clock.ts';

function fakeMember() {
	const responses = new EventEmitter();
	const requests = [];
	const sendBytes = async (bytes: Uint8Array) => {
		responses.emit('data', bytes);
		// The follower pauses after each fragment.
		for (let i = 0; i <= bytes.length / FRAGMENT_BYTES + 1; i++) {
			await nextIteration();
		}
	};
	const messagesOf = async function* (all) {
		for await (const [bytes] of all) {
			yield bytes;
		}
	};
	return {
		head: async () => ({ revision: Number.MAX_SAFE_INTEGER }),
		stream: async (_, signal) => ({
			write: (bytes) => requests.push(pb.WatchRequest.decode(bytes)),
			messages: messagesOf(on(responses, 'data', { signal })),
		}),
		requests,
		fail: (error: Error) => responses.emit('error', error),
		send: (response) => sendBytes(framed(pb.WatchResponse.encode(response).finish())),
		/** Each letter is a key that the revision puts, in a fragment of its own. The `held` last keys arrive when the returned function is called. */
		async put(revision: number, keys: string, held = 0) {
			const kv = { value: Buffer.alloc(FRAGMENT_BYTES), mod_revision: revision, create_revision: revision, version: 1 };
			const bytes = framed(pb.WatchResponse.encode({ events: [...keys].map((key) => ({ kv: { ...kv, key: Buffer.from(key) } })) }).finish());
			const end = bytes.length - held * FRAGMENT_BYTES;
			await sendBytes(bytes.subarray(0, end));
			return () => sendBytes(bytes.subarray(end));
		},
	};
}

function emptyCopy() {
	const store = new MigratingStore();
	store.drive({ kind: 'load', revision: 1, compactRevision: -1 });
	store.drive({ kind: 'loaded', revision: 1, compactRevision: -1 });
	const local = new LocalStore({
		reader: store.engine,
		get revision() {
			return store.state().revision;
		},
	});
	const step = async (each, payload) => {
		store.drive(each, payload);
		local.refresh();
	};
	return { store, session: { local, step, hashMilliseconds: 60_000, isDiskShort: () => false } };
}

/** Returns each key of the store with its revision, after `script` has run with both watches open. */
async function keysAfter(script): Promise<string> {
	const { store, session } = emptyCopy();
	const [own, standby, stop] = [fakeMember(), fakeMember(), new AbortController()];
	const follower = new Follower({ ...session, source: own, signal: stop.signal }, new Lag());
	const work = async () => {
		await nextIteration();
		await script(own, standby);
	};
	await Promise.race([follower.run(), follower.whileBlocked(standby, work)]).finally(() => stop.abort());
	return [...store.keys()].map(([key, { modRevision }]) => `${key}${modRevision}`).join(' ');
}

test('the second watch supplies revisions while the first one is silent', async () => {
	assert.equal(await keysAfter((_, standby) => standby.put(2, 'ab')), 'a2 b2');
});

test('the second watch waits for the revisions before its start', async () => {
	const keys = await keysAfter(async (own, standby) => {
		await standby.send({ created: true, header: { revision: 2 } });
		await standby.put(3, 'b');
		await own.put(2, 'a');
	});
	assert.equal(keys, 'a2 b3');
});

test('events that both watches deliver are applied once, however they are fragmented', async () => {
	const keys = await keysAfter(async (own, standby) => {
		const finishStandby = await standby.put(2, 'abc', 1);
		await (await own.put(2, 'abc', 2))();
		await finishStandby();
		await own.put(3, 'd');
	});
	assert.equal(keys, 'a2 b2 c2 d3');
});

test('the end of a response of the slower watch does not complete a revision of the faster one', async () => {
	const keys = await keysAfter(async (own, standby) => {
		await standby.put(2, 'a');
		await standby.put(3, 'bc', 1);
		await own.put(2, 'a');
	});
	assert.equal(keys, 'a2');
});

test('a compaction of the second watch does not require a snapshot', async () => {
	const keys = await keysAfter(async (own, standby) => {
		await standby.send({ compact_revision: 2, canceled: true });
		await own.put(2, 'a');
	});
	assert.equal(keys, 'a2');
});

for (const [compacted, needsSnapshot] of [
	[3, false],
	[4, true],
]) {
	test(`with revision 3 from the second watch, a compaction of the first at ${compacted} ${needsSnapshot ? 'needs a' : 'needs no'} snapshot`, async () => {
		const script = async (own, standby) => {
			await standby.put(2, 'a');
			await standby.put(3, 'b');
			await own.send({ compact_revision: compacted, canceled: true });
		};
		await assert.rejects(keysAfter(script), (error) => /has compacted/.test(error.message) && error instanceof NeedsSnapshot === needsSnapshot);
	});
}

test('the watch does not request fragments, whose cost for etcd is quadratic', async () => {
	await keysAfter((own) => assert.equal(own.requests[0].create_request.fragment, false));
});

test('a response that is too large for etcd to send needs a snapshot', async () => {
	const error = new RpcError(GRPC.resourceExhausted, 'trying to send message larger than max (2200000000 vs. 2147483647)');
	await assert.rejects(
		keysAfter((own) => (own.fail(error) ? nextIteration() : null)),
		NeedsSnapshot,
	);
});

/** Runs sessions whose watch delivers nothing although etcd is ahead. Returns how each one ended, and the obstacles afterward. */
async function silentSessions(count: number) {
	const [{ session }, lag, clock] = [emptyCopy(), new Lag(), new VirtualClock()];
	const restore = clock.install();
	const errors: Error[] = [];
	for (let i = 0; i < count; i++) {
		const stop = new AbortController();
		new Follower({ ...session, source: fakeMember(), signal: stop.signal }, lag).run().catch((error) => errors.push(error));
		await nextIteration();
		while (errors.length === i) {
			await clock.advance();
		}
		stop.abort();
	}
	restore();
	return { errors, obstacles: lag.obstacles({ store: 1, now: clock.now }) };
}

test('the third silent watch at one revision needs a snapshot', async () => {
	assert.deepEqual(
		(await silentSessions(3)).errors.map((error) => error instanceof NeedsSnapshot),
		[false, false, true],
	);
});

test('a silent watch is an obstacle after its session has ended', async () => {
	assert.match((await silentSessions(1)).obstacles.join(), /behind etcd: it is at revision 1$/);
});
