import assert from 'node:assert/strict';
import { after, before, beforeEach, test } from 'node:test';
import { NO_MEMBER } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { ALARM, ALARM_ACTION, type AlarmKind, executeAlarm } from '../../../../src/state/alarms/table.ts';
import { FrontEndHarness } from '../grpc/front-end-harness.ts';

let harness: FrontEndHarness;

before(async () => {
	harness = await FrontEndHarness.open();
});
after(() => harness.close());
beforeEach(() => {
	const { worker } = harness;
	worker.leaderView = { ...worker.leaderView, leader: worker.selfSlot };
	worker.isLearner = false;
	worker.refusal = 0;
});

async function get(path: string): Promise<readonly [number, string]> {
	const response = await fetch(`${harness.url}${path}`);
	return [response.status, await response.text()];
}

/** Runs `work` while the alarm is raised. */
async function alarmed(kind: AlarmKind, work: () => Promise<void>): Promise<void> {
	const set = (action: number) => harness.worker.reader.write((view) => executeAlarm(view, { action, memberId: 5n, alarm: kind }));
	set(ALARM_ACTION.activate);
	await work();
	set(ALARM_ACTION.deactivate);
}

test('http: health: an alarm is reported by name, unless it is excluded', async () => {
	await alarmed(ALARM.noSpace, async () => {
		assert.deepEqual(await get('/health'), [503, '{"health":"false","reason":"ALARM NOSPACE"}']);
		assert.deepEqual(await get('/health?serializable=true'), [503, '{"health":"false","reason":"ALARM NOSPACE"}']);
		assert.deepEqual(await get('/health?exclude=CORRUPT&exclude=NOSPACE'), [200, '{"health":"true","reason":""}']);
	});
	assert.deepEqual(await get('/health'), [200, '{"health":"true","reason":""}']);
});

test('http: health: without a leader only a serializable check succeeds', async () => {
	harness.worker.leaderView = { ...harness.worker.leaderView, leader: NO_MEMBER };
	assert.deepEqual(await get('/health'), [503, '{"health":"false","reason":"RAFT NO LEADER"}']);
	assert.deepEqual(await get('/health?serializable=true'), [200, '{"health":"true","reason":""}']);
});

test('http: livez: succeeds without a leader, and lists its checks only with verbose', async () => {
	harness.worker.refusal = CODES.no_leader.code;
	assert.deepEqual(await get('/livez'), [200, 'ok\n']);
	assert.deepEqual(await get('/livez?verbose'), [200, '[+]serializable_read ok\nok\n']);
	assert.deepEqual(await get('/livez/serializable_read'), [200, 'ok\n']);
});

test('http: readyz: each check has a line, a failed check gives its reason, and one failure fails the probe', async () => {
	const all = '[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\n';
	assert.deepEqual(await get('/readyz?verbose'), [200, `${all}ok\n`]);
	harness.worker.refusal = CODES.timeout.code;
	const failed = all.replace('[+]linearizable_read ok', `[-]linearizable_read failed: ${CODES.timeout.text}`);
	assert.deepEqual(await get('/readyz'), [503, `${failed}\n`]);
});

test('http: readyz: an excluded check is skipped, and unknown names are ignored', async () => {
	harness.worker.isLearner = true;
	assert.deepEqual(await get('/readyz/non_learner'), [503, '[-]non_learner failed: not supported for learner\n\n']);
	assert.deepEqual(await get('/readyz?exclude=non_learner&exclude=nonsense'), [200, 'ok\n']);
	assert.deepEqual(await get('/readyz/non_learner?exclude=non_learner'), [503, '[-]non_learner failed: not supported for learner\n\n']);
});

test('http: readyz: a member fails if it turns out to be a learner while it catches up', async (context) => {
	const { worker } = harness;
	context.mock.method(worker, 'awaitLinearizable', (done: (code: number, view: null) => void) =>
		setImmediate(() => {
			worker.isLearner = true;
			done(CODES.ok.code, null);
		}),
	);
	assert.equal((await get('/readyz'))[0], 503);
});

test('http: readyz: the CORRUPT alarm fails data_corruption', async () => {
	await alarmed(ALARM.corrupt, async () => {
		assert.deepEqual(await get('/readyz/data_corruption'), [503, '[-]data_corruption failed: alarm activated: CORRUPT\n\n']);
	});
});

test('http: readyz: unknown checks and other methods are rejected as in Go', async () => {
	assert.equal((await get('/readyz/nonsense'))[0], 404);
	assert.equal((await get('/livez/non_learner'))[0], 404);
	const posted = await fetch(`${harness.url}/readyz`, { method: 'POST', body: 'x' });
	assert.deepEqual([posted.status, posted.headers.get('allow'), await posted.text()], [405, 'GET', 'Method Not Allowed\n']);
});

test('http: readyz: results are counted per check', async () => {
	const before = await counted();
	await get('/readyz/serializable_read');
	assert.equal((await counted()) - before, 1);
});

async function counted(): Promise<number> {
	const [, page] = await get('/metrics');
	const line = /^etcd_server_healthchecks_total\{type="readyz",name="serializable_read",status="success"\} (\d+)$/m.exec(page);
	return Number(line?.[1] ?? 0);
}
