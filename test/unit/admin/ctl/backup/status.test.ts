import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { quorateCtl } from '../../../../support/clients/quorate-ctl.ts';

async function statusOf(t: TestContext, changes: object) {
	const newest = { name: 'newest', at: 1, bytes: 1, revision: 1 };
	const age = { ageFrom: 1, ageMs: 1, isOverdue: false, futureBackup: '' };
	const state = { place: '/backups', intervalMs: 1_000, newest, ...age, restoredAt: 0, making: '', problem: null, ...changes };
	const server = createServer((_, response) => void response.end(JSON.stringify(state))).listen(0, '127.0.0.1');
	await once(server, 'listening');
	t.after(() => server.close().closeAllConnections());
	return quorateCtl(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, ['backup', 'status']);
}

test('ctl: backup: status: an overdue backup is shown, and the command fails', async (t) => {
	const { code, stdout, stderr } = await statusOf(t, { newest: null, isOverdue: true });
	assert.deepEqual([code, stdout.includes('OVERDUE'), stderr], [1, true, 'Error: the backup is overdue\n']);
});

test('ctl: backup: status: the command fails while no backup and no archived log are known', async (t) => {
	const { code, stderr } = await statusOf(t, { newest: null, log: { covered: 0, problem: '' } });
	assert.deepEqual([code, stderr], [1, 'Error: no backup is known yet; no member reports an archived log yet\n']);
});

test("ctl: backup: status: the age is the leader's measurement, and a date in the future is reported", async (t) => {
	const { code, stdout, stderr } = await statusOf(t, { ageMs: 5_000, futureBackup: 'ahead' });
	assert.deepEqual([code, /Created 5 s ago/.test(stdout), /^Warning: ahead is dated in the future/.test(stderr)], [0, true, true]);
});
