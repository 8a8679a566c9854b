import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nextTurn, openHost, persisted, RAFT, recorder, UNWATCHED } from './recorded-host.ts';

test('host: background: its works wait for a turn without messages, and what they cause leaves with it', async (t) => {
	const { host } = openHost(t);
	const events: string[] = [];
	host.reserve(RAFT);
	const outbox = host.outbox(new Map());
	host.seat(RAFT, recorder(events), { ...UNWATCHED, afterTurn: () => events.push('end') });
	await nextTurn(host);
	events.length = 0;
	const done = new Promise((resolve) => host.background.run(() => resolve(events.push('background'))));
	outbox.post('raft' as never, persisted(1) as never);
	await done;
	assert.deepEqual(events, ['receive 1', 'flush', 'end', 'end', 'background', 'flush', 'end']);
});

test('host: background: its works wait a few turns at most', async (t) => {
	const { host } = openHost(t);
	const outbox = host.outbox(new Map());
	let turns = 0;
	host.reserve(RAFT);
	host.seat(
		RAFT,
		recorder([], () => {
			turns++;
			setImmediate(() => outbox.post('raft' as never, persisted(1) as never));
		}),
		UNWATCHED,
	);
	outbox.post('raft' as never, persisted(1) as never);
	await nextTurn(host);
	const before = turns;
	await new Promise<void>((resolve) => host.background.run(resolve));
	assert.ok(turns - before <= 6, `${turns - before} turns`);
});

test("host: a work in an actor's own turn has that actor flushed, and no other", async (t) => {
	const { host } = openHost(t);
	const events = [RAFT, { role: 'log', lane: 0 } as const].map((address) => {
		const own: string[] = [];
		host.reserve(address);
		host.seat(address, recorder(own), UNWATCHED);
		return own;
	});
	await nextTurn(host);
	const before = events.map(({ length }) => length);
	await new Promise((resolve) => host.turnOf(RAFT).run(() => setImmediate(resolve)));
	assert.deepEqual(
		events.map((own, i) => own.slice(before[i])),
		[['flush'], []],
	);
});
