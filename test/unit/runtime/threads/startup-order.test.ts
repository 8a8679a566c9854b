import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkSettings } from '../../../../src/config/check.ts';
import { openMainThread } from '../../../../src/daemon/early-threads.ts';
import type { ThreadTask } from '../../../../src/runtime/threads/control.ts';
import { Supervisor } from '../../../../src/runtime/threads/supervisor.ts';

test('supervisor: start: no API worker listens until all are open', async (t) => {
	const checked = checkSettings([]);
	assert.ok(checked.ok);
	const requests: string[] = [];
	const run = (task: unknown): Promise<void> => {
		const { control } = task as ThreadTask;
		t.after(() => control.close());
		control.on('message', ({ id, request }) => {
			requests.push(`${request.kind} ${request.address.workerId}`);
			control.postMessage({ kind: 'done', id });
		});
		return new Promise(() => {});
	};
	await new Supervisor({
		config: checked.value.config,
		self: { memberId: '1', clusterId: '2', boot: 3, seed: 4, slot: 1, bootstrap: null },
		threads: [[1, 0].map((workerId) => ({ role: 'api', workerId }))],
		pools: [Promise.resolve({ ...openMainThread(), run })],
		logger: { log: () => {}, isEnabled: () => false },
		exit: (code) => assert.fail(`exited with ${code}`),
	}).start();
	assert.deepEqual(requests, ['open 0', 'open 1', 'accept 0', 'accept 1']);
});
