/** Compares the Watch stream on quorate and Debian's etcd message by message: the responses, their order, their watch IDs and their revisions. */
// Placement: own
// Needs: etcd
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { longFromNumber } from '../../src/protocol/etcdpb/long-id.ts';
import { eventually } from '../support/eventually.ts';
import type { Member } from '../support/members/member.ts';
import { configurations } from './configurations.ts';
import { usePair } from './pair.ts';
import { bytes, formatResponse, prefixEnd, WatchProgram } from './watch-program.ts';

type Program = (program: WatchProgram) => Promise<void>;

/** A short interval. It affects only watchers that set progress_notify. */
const PROGRESS = { 'watch-progress-notify-interval': '100ms' };

// A response header has the store's current revision. Each event is therefore recorded before the next write, which could otherwise change the
// header.
const PROGRAMS: Readonly<Record<string, Program>> = {
	'live events of one key': async (p) => {
		const stream = p.open();
		stream.create({ key: bytes('live/a') });
		await p.record(stream);
		await p.put('live/a', '1');
		await p.record(stream);
		await p.put('live/b', 'not watched');
		await p.put('live/a', '2');
		await p.record(stream);
		await p.member.client.delete('live/a');
		await p.record(stream);
	},
	'a prefix with previous values': async (p) => {
		const stream = p.open();
		await p.put('prev/a', 'old');
		stream.create({ key: bytes('prev/'), range_end: prefixEnd('prev/'), prev_kv: true });
		await p.record(stream);
		await p.put('prev/a', 'new');
		await p.record(stream);
		await p.put('prev/b', 'first');
		await p.record(stream);
		await p.member.client.delete('prev/a');
		await p.record(stream);
	},
	'watch IDs: explicit, duplicate, server-assigned and reused': async (p) => {
		const stream = p.open();
		const create = (id: number): void => stream.create({ key: bytes('ids'), watch_id: longFromNumber(id) });
		for (const id of [0, 2, 0, 0, 2, -7, 0]) {
			create(id);
			await p.record(stream);
		}
		stream.send({ cancel_request: { watch_id: longFromNumber(2) } });
		await p.record(stream);
		stream.send({ cancel_request: { watch_id: longFromNumber(99) } });
		create(2);
		await p.record(stream);
		await p.put('ids', 'x');
	},
	'ranges: empty, inverted, from a key on, all keys': async (p) => {
		const stream = p.open();
		for (const [key, end] of [
			['b', 'a'],
			['b', 'b'],
			['zz', '\0'],
			['', ''],
			['', '\0'],
		] as const) {
			stream.create({ key: bytes(key), range_end: bytes(end) });
			await p.record(stream);
		}
		await p.put('zzz', '1');
		// Watcher 0 covers the keys from zz on, and watcher 2 covers all keys. See `concurrent-order` in known-differences.md.
		const both = [await stream.next(), await stream.next()].map(formatResponse).sort();
		p.seen.push(both.join());
	},
	'filters: no puts, no deletions, neither': async (p) => {
		const stream = p.open();
		for (const filters of [[0], [1], [0, 1]]) {
			stream.create({ key: bytes('filtered'), filters });
			await p.record(stream);
		}
		await p.put('filtered', '1');
		await p.record(stream);
		await p.member.client.delete('filtered');
		await p.record(stream);
	},
	'history from a start revision, and then live events': async (p) => {
		const stream = p.open();
		const first = await p.put('history', '1');
		await p.put('history', '2');
		await p.member.client.delete('history');
		const last = await p.put('history', '3');
		// Once another watcher has received the last write, all of the writes count as history.
		const other = p.open();
		other.create({ key: bytes('history'), start_revision: longFromNumber(last) });
		await other.next();
		await other.next();
		stream.create({ key: bytes('history'), start_revision: longFromNumber(first), prev_kv: true });
		await p.recordHistory(stream, last);
		await p.put('history', '4');
		await p.record(stream);
	},
	'a future revision': async (p) => {
		const stream = p.open();
		const now = await p.put('future', '0');
		stream.create({ key: bytes('future'), start_revision: longFromNumber(now + 3) });
		await p.record(stream);
		for (const value of ['1', '2']) {
			await p.put('future', value);
		}
		for (const value of ['3', '4']) {
			await p.put('future', value);
			await p.record(stream);
		}
	},
	'a compacted revision': async (p) => {
		const stream = p.open();
		const first = await p.put('compacted', '1');
		await p.put('compacted', '2');
		const last = await p.put('compacted', '3');
		await p.member.client.compact(last - 1);
		stream.create({ key: bytes('compacted'), start_revision: longFromNumber(first) });
		await p.record(stream, 2);
		stream.create({ key: bytes('compacted'), start_revision: longFromNumber(last - 1) });
		await p.recordHistory(stream, last);
	},
	'the events of one transaction arrive in one response': async (p) => {
		const stream = p.open();
		stream.create({ key: bytes('txn/'), range_end: prefixEnd('txn/') });
		await p.record(stream);
		await p.member.client.txn({
			compare: [],
			success: ['txn/b', 'txn/a', 'txn/c'].map((key) => ({ request_put: { key: bytes(key) } })),
			failure: [],
		});
		await p.record(stream);
	},
	// The request fits the limit of 1.5 MiB, but its events with previous values exceed the 2 MiB of one response.
	'a large transaction in fragments': async (p) => {
		const stream = p.open();
		const write = (letter: string) =>
			p.member.client.txn({
				compare: [],
				success: ['large/a', 'large/b', 'large/c'].map((key) => ({ request_put: { key: bytes(key), value: bytes(letter.repeat(450_000)) } })),
				failure: [],
			});
		const { header } = await write('v');
		// The write may reach the watch thread after the writer has its response, and a watcher created now would then see it. So wait until another
		// watcher has received it.
		const other = p.open();
		other.create({ key: bytes('large/a'), start_revision: header?.revision ?? null });
		await other.next();
		await other.next();
		stream.create({ key: bytes('large/'), range_end: prefixEnd('large/'), fragment: true, prev_kv: true });
		await p.record(stream);
		await write('w');
		await p.record(stream, 2);
	},
	'an empty request, the cancellation of an unknown watch, and a half-closed stream': async (p) => {
		const stream = p.open();
		stream.send({});
		stream.send({ cancel_request: { watch_id: longFromNumber(5) } });
		stream.create({ key: bytes('quiet') });
		await p.record(stream);
		stream.halfClose();
		await p.put('quiet', '1');
		await p.record(stream);
	},
	'progress on request': async (p) => {
		const stream = p.open();
		stream.create({ key: bytes('progress') });
		await p.record(stream);
		const last = await p.put('progress/other', '1');
		// Progress reports what watchers have received. As above, they may receive the write after the writer has its response.
		const other = p.open();
		other.create({ key: bytes('progress/other'), start_revision: longFromNumber(last) });
		await other.next();
		await other.next();
		stream.send({ progress_request: {} });
		await p.record(stream);
	},
	'a malformed request': async (p) => {
		const stream = p.open();
		stream.sendBytes(Uint8Array.of(0x0a, 0x7f));
		const { status, message } = await stream.ended;
		// The remainder of the message depends on the protobuf library.
		p.seen.push(`${status} ${message.slice(0, 'grpc: failed to unmarshal the received message'.length)}`);
	},
};

async function transcriptOn(member: Member, program: Program): Promise<string> {
	const watching = new WatchProgram(member);
	try {
		await program(watching);
		return watching.seen.join('\n');
	} finally {
		watching.close();
	}
}

for (const configuration of configurations('threads')) {
	describe(`clients: v3 watch, ${configuration.title}`, () => {
		const pair = usePair({ ...configuration, flags: { ...configuration.flags, ...PROGRESS } });
		for (const [title, program] of Object.entries(PROGRAMS)) {
			test(`clients: watch: ${configuration.title}: ${title}`, async () => {
				const { quorate, etcd } = pair();
				const [actual, expected] = await Promise.all([transcriptOn(quorate, program), transcriptOn(etcd, program)]);
				assert.equal(actual, expected, 'the transcripts of quorate (actual) and etcd (expected) differ');
			});
		}

		test(`clients: watch: ${configuration.title}: only watchers that set progress_notify get periodic progress notifications`, async () => {
			const program = new WatchProgram(pair().quorate);
			try {
				const stream = program.open();
				stream.create({ key: bytes('quiet'), watch_id: longFromNumber(1) });
				stream.create({ key: bytes('quiet'), watch_id: longFromNumber(2), progress_notify: true });
				await program.record(stream, 2);
				const revision = await program.put('elsewhere', '1');
				// An older notification may have been in flight during the put.
				await eventually(async () => (await stream.next()).header?.revision?.toNumber() === revision, { what: 'progress' });
				await program.record(stream, 2);
				assert.deepEqual(program.seen.slice(2), [`revision ${revision} · watch 2`, `revision ${revision} · watch 2`]);
			} finally {
				program.close();
			}
		});
	});
}
