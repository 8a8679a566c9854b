import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { ScheduleState } from '../../../../../src/services/backups/schedule/leader.ts';
import { quorateCtl } from '../../../../support/clients/quorate-ctl.ts';

const BEGAN = 1_000_000;

function state(newest: { readonly name: string; readonly at: number } | null): ScheduleState {
	return {
		place: '/backups',
		intervalMs: 3_600_000,
		newest: newest === null ? null : { ...newest, bytes: 1, revision: 1 },
		ageFrom: newest?.at ?? BEGAN,
		ageMs: newest !== null && newest.at < BEGAN ? 3_600_000 : 0,
		futureBackup: '',
		isOverdue: false,
		restoredAt: 0,
		making: '',
		problem: null,
	};
}

/** Runs `backup now` against a fake member that responds with the given states. */
async function runBackupNow(t: TestContext, respond: (method: string) => ScheduleState): Promise<string> {
	const server = createServer((request, response) => void response.end(JSON.stringify(respond(request.method ?? ''))));
	server.listen(0, '127.0.0.1');
	await once(server, 'listening');
	t.after(() => server.close().closeAllConnections());
	const { stdout, stderr } = await quorateCtl(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, ['backup', 'now']);
	return `${stdout}${stderr}`;
}

test('ctl: backup: now: an older backup that a new leader finds is not mistaken for the requested one', async (t) => {
	const states = [state(null), state(null), state({ name: 'old', at: BEGAN - 5_000 }), state({ name: 'new', at: BEGAN + 5_000 })];
	assert.match(await runBackupNow(t, () => (states.length > 1 ? states.shift() : states[0]) as ScheduleState), /^new, revision 1/);
});

test('ctl: backup: now: the request is sent again to a new leader that never received it', async (t) => {
	let requests = 0;
	const respond = (method: string): ScheduleState => {
		requests += method === 'POST' ? 1 : 0;
		return state(requests === 2 ? { name: 'new', at: BEGAN + 5_000 } : null);
	};
	assert.match(await runBackupNow(t, respond), /^new, revision 1/);
});

test('ctl: backup: now: a backup that was already running is not mistaken for the requested one', async (t) => {
	const [running, earlier] = [{ ...state(null), making: 'b' }, state({ name: 'earlier', at: BEGAN + 1 })];
	const states = [running, running, { ...earlier, making: 'b' }, state({ name: 'new', at: BEGAN + 5_000 })];
	assert.match(await runBackupNow(t, () => (states.length > 1 ? states.shift() : states[0]) as ScheduleState), /^new, revision 1/);
});
