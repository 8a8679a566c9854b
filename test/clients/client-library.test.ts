/** Runs application code that uses quorate/client, over gRPC and over the JSON gateway. quorate and etcd must give the same results. */
// Needs: etcd
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Client, type ClientOptions, CompactedError, LeaseLostError } from '../../src/clients/library/node.ts';
import { Client as WebClient } from '../../src/clients/library/web.ts';
import { removeTempDirectory } from '../support/cleanup.ts';
import { eventually } from '../support/eventually.ts';
import { buildEtcd, DEBIAN, ETCD_VERSIONS } from '../support/from-etcd/etcd-from-go.ts';
import { type Member, startEtcd, startMember, startNewEtcd } from '../support/members/member.ts';

/** `name` is a key prefix that no other test uses. */
type Program = (client: Client | WebClient, name: string, open: (options: Partial<ClientOptions>) => Client | WebClient) => Promise<void>;

const ETCDS = ETCD_VERSIONS.map(
	(version) => [`etcd (${version})`, async () => (version === DEBIAN ? startEtcd() : startNewEtcd(await buildEtcd(version)))] as const,
);
const SERVERS = { quorate: startMember, ...Object.fromEntries(ETCDS) };
const TRANSPORTS = { gRPC: Client, JSON: WebClient };

const PROGRAMS: Readonly<Record<string, Program>> = {
	'keys and values are text or bytes': async (client, name) => {
		const bytes = Uint8Array.of(0, 255, 10);
		await client.put(name, 'grün');
		await client.put(Uint8Array.of(...Buffer.from(name), 255), bytes);
		const { entries, count } = await client.list({ prefix: name });
		assert.deepEqual([entries[0]?.key, entries[0]?.text, entries[1]?.value, count], [name, 'grün', bytes, 2]);
		assert.match(entries[1]?.key ?? '', /^\uFFFD[0-9a-f]+ff$/);
		assert.equal(await client.get(`${name}/none`), null);
	},
	'a value that is neither text nor bytes is rejected with the field name, and changes nothing': async (client, name) => {
		await client.put(name, 'kept');
		const wrong = { workers: 4 } as unknown as string;
		await assert.rejects(async () => client.put(name, wrong), /^TypeError: value must be a string or a Uint8Array, got object$/);
		await assert.rejects(async () => client.transaction({ success: [{ put: name } as never] }), /^TypeError: value must be .* undefined$/);
		assert.equal((await client.get(name))?.text, 'kept');
	},
	'a write returns its revision, and the previous entry on request': async (client, name) => {
		const first = await client.put(name, '1');
		const second = await client.put(name, '2', { previous: true });
		assert.deepEqual([first.previous, second.previous?.text, second.revision], [null, '1', first.revision + 1]);
		assert.equal((await client.get(name, { revision: first.revision }))?.text, '1');
		const { deleted, previous } = await client.delete(name, { previous: true });
		assert.deepEqual([deleted, previous[0]?.version], [1, 2]);
	},
	'a long list is complete and read at one revision': async (client, name) => {
		const keys = Array.from({ length: 1_200 }, (_, i) => `${name}/${String(i).padStart(4, '0')}`);
		for (let at = 0; at < keys.length; at += 100) {
			await client.transaction({ success: keys.slice(at, at + 100).map((put) => ({ put, value: 'x' })) });
		}
		const all = await client.list({ prefix: name });
		assert.deepEqual(
			all.entries.map(({ key }) => key),
			keys,
		);
		const last = await client.list({ prefix: name }, { limit: 2, descending: true, keysOnly: true });
		assert.deepEqual([last.count, last.entries.map(({ key }) => key)], [1_200, keys.slice(-2).reverse()]);
		assert.equal(await client.count({ from: `${name}/0100`, to: `${name}/0200` }), 100);
	},
	'a transaction executes exactly one branch, atomically': async (client, name) => {
		const create = { compare: [{ key: name, version: 0 }], success: [{ put: name, value: 'first' }], failure: [{ get: name }] } as const;
		assert.equal((await client.transaction(create)).succeeded, true);
		const second = await client.transaction(create);
		assert.equal(second.succeeded ? '' : second.results[0].entries[0]?.text, 'first');
		const swapped = await client.transaction({
			compare: [{ key: name, value: 'first' }],
			success: [{ delete: name }, { put: `${name}/2`, value: '' }],
		});
		assert.deepEqual(swapped.succeeded && [swapped.results[0].deleted, swapped.results[1].revision], [1, swapped.revision]);
	},
	'a watch delivers changes from now on, or from an earlier revision': async (client, name) => {
		const watch = await client.watch({ prefix: name }, { previous: true });
		const { revision } = await client.put(name, '1');
		await client.put(name, '2');
		await client.delete(name);
		const collect = async (changes: AsyncIterable<{ type: string; revision: number; previous: unknown }>, count: number) => {
			const lines: unknown[] = [];
			for await (const { type, revision: at, previous } of changes) {
				lines.push([type, at - revision, previous !== null]);
				if (lines.length === count) {
					break;
				}
			}
			return lines;
		};
		assert.deepEqual(await collect(watch, 3), [
			['put', 0, false],
			['put', 1, true],
			['delete', 2, true],
		]);
		assert.deepEqual(await collect(await client.watch(name, { from: revision + 1, only: 'delete' }), 1), [['delete', 2, false]]);
	},
	'a compaction ends a watch on a compacted revision, but does not end follow()': async (client, name) => {
		const { revision } = await client.put(`${name}/a`, '1');
		const following = client.follow({ prefix: name })[Symbol.asyncIterator]();
		assert.equal((await following.next()).value?.entries.get(`${name}/a`)?.text, '1');
		const newest = await client.put(`${name}/a`, '2');
		await client.compact(newest.revision);
		await assert.rejects(
			async () => {
				for await (const _ of await client.watch(name, { from: revision })) {
					break;
				}
			},
			(error) => error instanceof CompactedError && error.compactRevision === newest.revision,
		);
		await assert.rejects(client.get(name, { revision }), CompactedError);
		const { value } = await following.next();
		assert.deepEqual([value?.changes[0]?.previous?.text, value?.entries.get(`${name}/a`)?.text], ['1', '2']);
		await following.return?.();
	},
	'a revoked lease deletes its keys and aborts its signal': async (client, name) => {
		const lease = await client.lease(3);
		await client.put(name, 'here', { lease });
		assert.equal((await client.get(name))?.lease, lease.id);
		const lost = new Promise((resolve) => lease.signal.addEventListener('abort', () => resolve(lease.signal.reason)));
		await client.revoke((await client.get(name))?.lease ?? 0n);
		assert.ok((await lost) instanceof LeaseLostError);
		assert.equal(await client.get(name), null);
	},
	'locks pass to each waiter, with increasing fencing numbers': async (client, name) => {
		const first = await client.lock(name);
		assert.equal(await client.tryLock(name), null);
		const waiting = [client.lock(name), client.lock(name)];
		await client.transaction({ compare: [first.held], success: [{ put: `${name}-result`, value: 'done' }] });
		await first.release();
		const second = await Promise.race(waiting);
		assert.ok(second.number > first.number);
		assert.equal((await client.transaction({ compare: [first.held] })).succeeded, false);
		await second.release();
		const [one, two] = await Promise.all(waiting);
		assert.notEqual(one?.number, two?.number);
		await Promise.all([one?.release(), two?.release()]);
	},
	'the fencing token of a holder that had to wait is the create revision of its key': async (client, name) => {
		const first = await client.campaign(name, 'one');
		const waiting = client.campaign(name, 'two');
		await eventually(async () => (await client.count({ prefix: `${name}/` })) === 2, { what: 'two candidates' });
		await first.release();
		await using second = await waiting;
		assert.equal(second.number, (await client.get(second.key))?.createRevision);
	},
	'a lock and a leadership report the deletion of their key, but not their release': async (client, name) => {
		const released = await client.lock(`${name}-released`);
		const holders = [await client.lock(`${name}-lock`), await client.campaign(`${name}-election`, 'one')];
		await released.release();
		for (const { key, signal } of holders) {
			await client.delete(key);
			await eventually(() => signal.aborted, { what: `the loss of ${key}` });
			assert.match(String(signal.reason), /^LeaseLostError: .* was deleted$/);
		}
		assert.equal(released.signal.aborted, false);
	},
	'namespaces confine reads, writes, watches, leases and locks to their prefix': async (client, name, open) => {
		const inner = open({ keyPrefix: `${name}/` });
		const lease = await inner.lease(60);
		const watch = (await inner.watch({ prefix: '' }, { previous: true }))[Symbol.asyncIterator]();
		await Promise.all([`${name}.`, `${name}0`].map((neighbor) => client.put(neighbor, 'outside', { lease })));
		await inner.put('a', '1', { lease });
		const { results } = await inner.transaction({
			compare: [{ key: 'a', value: '1' }],
			success: [{ put: 'a', value: '2', previous: true, lease }, { get: { from: 'a' } }],
		});
		assert.deepEqual([results[0]?.previous?.key, results[1]?.entries.map(({ key }) => key)], ['a', ['a']]);
		assert.deepEqual([(await watch.next()).value?.key, (await watch.next()).value?.previous?.key], ['a', 'a']);
		assert.deepEqual([(await client.get(`${name}/a`))?.text, (await inner.leaseStatus(lease))?.keys], ['2', ['a']]);
		const lock = await inner.lock('lock');
		assert.equal(await client.tryLock(`${name}/lock`), null);
		assert.equal((await inner.transaction({ compare: [lock.held] })).succeeded, true);
		await lock.release();
		const { previous } = await inner.delete({ prefix: '' }, { previous: true });
		assert.deepEqual([previous.map(({ key }) => key), await client.count({ prefix: name })], [['a'], 2]);
	},
	'functions run again after a conflict, and read one revision in each attempt': async (client, name) => {
		const [a, b] = [`${name}/a`, `${name}/b`];
		const seen: unknown[] = [];
		const result = await client.atomically(async (draft) => {
			const first = await draft.get(a);
			if (seen.length === 0) {
				await client.transaction({ success: [a, b].map((put) => ({ put, value: 'other' })) });
			}
			seen.push([first?.text, (await draft.get(b))?.text]);
			draft.put(a, 'mine');
			draft.delete(b);
			return [(await draft.get(a))?.text, await draft.get(b)];
		});
		assert.deepEqual(seen, [
			[undefined, undefined],
			['other', 'other'],
		]);
		assert.deepEqual([result, (await client.get(a))?.text, await client.get(b)], [['mine', null], 'mine', null]);
	},
	'a function may reuse its buffer': async (client, name) => {
		const buffer = new Uint8Array(1);
		await client.atomically((draft) => {
			for (const digit of ['1', '2']) {
				buffer[0] = digit.charCodeAt(0);
				draft.put(`${name}/${digit}`, buffer);
			}
		});
		assert.equal((await client.get(`${name}/1`))?.text, '1');
	},
	'a function cannot give its put a TTL': async (client, name) => {
		await assert.rejects(
			client.atomically((draft) => draft.put(name, 'x', { ttlSeconds: 5 })),
			/has only the option lease, got ttlSeconds/,
		);
	},
	'compacted reads make a function run again': async (client, name) => {
		let attempts = 0;
		await client.atomically(async (draft) => {
			await draft.get(`${name}/a`);
			if (attempts++ === 0) {
				await client.compact((await client.put(`${name}/b`, '1')).revision);
			}
			draft.put(`${name}/a`, (await draft.get(`${name}/b`))?.text ?? 'missing');
		});
		assert.deepEqual([attempts, (await client.get(`${name}/a`))?.text], [2, '1']);
	},
	'nothing is written by a function that throws, or that always has a conflict': async (client, name) => {
		const failing = client.atomically((draft) => {
			draft.put(name, 'x');
			throw new RangeError('too little money');
		});
		await assert.rejects(failing, RangeError);
		const conflicting = client.atomically(
			async (draft) => {
				await draft.get(`${name}/hot`);
				await client.put(`${name}/hot`, 'x');
				draft.put(name, 'x');
			},
			{ timeoutMs: 1_000 },
		);
		await assert.rejects(conflicting, { outcome: 'refused' });
		assert.equal(await client.get(name), null);
	},
	'the status of a lease has its time and keys, until it is revoked': async (client, name) => {
		const lease = await client.lease(600);
		await client.put(name, '', { lease });
		const { remainingSeconds = 0, ...others } = (await client.leaseStatus(lease.id)) ?? {};
		assert.deepEqual(others, { ttlSeconds: 600, keys: [name] });
		assert.ok(remainingSeconds > 300 && remainingSeconds <= 600, `${remainingSeconds} s remain`);
		await lease.revoke();
		assert.equal(await client.leaseStatus(lease), null);
	},
	'members are listed with their status': async (client, name) => {
		const { revision } = await client.put(name, '');
		const [member, ...others] = await client.members();
		assert.deepEqual([member?.name, member?.isLearner, member?.clientUrls.length, others], ['m1', false, 1, []]);
		assert.deepEqual([member?.status?.isLeader, member?.status?.revision, member?.status?.errors], [true, revision, []]);
	},
	'observers of an election see every leader': async (client, name) => {
		const leaders = client.leaders(name);
		assert.equal((await leaders.next()).value, null);
		const first = await client.campaign(name, 'one');
		assert.equal((await leaders.next()).value?.text, 'one');
		const second = client.campaign(name, 'two');
		await first.proclaim('one, again');
		assert.equal((await leaders.next()).value?.text, 'one, again');
		await eventually(async () => (await client.count({ prefix: `${name}/` })) === 2, { what: 'two candidates' });
		await first.release();
		assert.equal((await leaders.next()).value?.text, 'two');
		await (await second).release();
		await leaders.return();
	},
};

for (const [server, start] of Object.entries(SERVERS)) {
	describe(`clients: quorate/client against ${server}`, () => {
		let member: Member;
		const clients: (Client | WebClient)[] = [];
		before(async () => {
			member = await start();
		});
		after(async () => {
			for (const client of clients) {
				client.close();
			}
			member.client.close();
			await member.kill();
			removeTempDirectory(member.dataDir);
		});
		for (const [transport, Kind] of Object.entries(TRANSPORTS)) {
			for (const [title, program] of Object.entries(PROGRAMS)) {
				test(`clients: quorate/client against ${server} over ${transport}: ${title}`, async () => {
					const open = (options: Partial<ClientOptions>) => {
						const client = new Kind({ endpoints: [member.clientUrl], ...options });
						clients.push(client);
						return client;
					};
					await program(open({}), `${transport}-${title.slice(0, 12)}`, open);
				});
			}
		}
	});
}
