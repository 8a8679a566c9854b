/** The follower with two watches, whose responses the test delivers one by one. */
import assert from 'node:assert/strict';
import { EventEmitter, on } from 'node:events';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { Follower, NeedsSnapshot } from '../../../../src/admin/migration/follower.ts';
import { LocalStore } from '../../../../src/admin/migration/local-store.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { MigratingStore } from '../../state/migration/store.ts';

function fakeMember() {
	const responses = new EventEmitter();
	const send = async (response) => {
		responses.emit('data', pb.WatchResponse.encode(response).finish());
		await nextIteration();
	};
	const messagesOf = async function* (all) {
		for await (const [bytes] of all) {
			yield bytes;
		}
	};
	return {
		head: async () => ({ revision: Number.MAX_SAFE_INTEGER }),
		stream: async (_, signal) => ({ write() {}, messages: messagesOf(on(responses, 'data', { signal })) }),
		send,
		/** Each letter is a key that the revision puts. */
		put: (revision: number, keys: string, fragment = false) =>
			send({
				fragment,
				events: [...keys].map((key) => ({ kv: { key: Buffer.from(key), mod_revision: revision, create_revision: revision, version: 1 } })),
			}),
	};
}

/** Returns each key of the store with its revision, after `script` has run with both watches open. */
async function keysAfter(script): Promise<string> {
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
	const [own, standby, stop] = [fakeMember(), fakeMember(), new AbortController()];
	const follower = new Follower({ local, step, source: own, signal: stop.signal, hashMilliseconds: 60_000, isDiskShort: () => false });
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
		await standby.put(2, 'ab', true);
		await own.put(2, 'a', true);
		await own.put(2, 'bc');
		await standby.put(2, 'c');
		await own.put(3, 'd');
	});
	assert.equal(keys, 'a2 b2 c2 d3');
});

test('the end of a response of the slower watch does not complete a revision of the faster one', async () => {
	const keys = await keysAfter(async (own, standby) => {
		await standby.put(2, 'a');
		await standby.put(3, 'b', true);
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
