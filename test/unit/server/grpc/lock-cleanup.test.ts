/** The deletion of a canceled Lock or Campaign call's key, on a real API actor that is at its limits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { LocalKv } from '../../../../src/server/concurrency/local-kv.ts';
import { WaitQueue } from '../../../../src/server/concurrency/wait-queue.ts';
import { ANONYMOUS } from '../../../../src/state/auth/identity.ts';
import { ApiHarness, SELF } from '../../actors/api/api-harness.ts';

for (const [limit, options] of [
	['bytes', { bytesMax: 1_000 }],
	['requests', { bytesMax: 1_000_000, requestsMax: 2 }],
]) {
	for (const method of ['cleanUp', 'cleanUpLate']) {
		test(`grpc: lock: ${method} is proposed at once, although the limit on ${limit} is reached`, () => {
			const harness = new ApiHarness(options);
			const { actor } = harness;
			harness.leader(SELF);
			actor.worker.propose(COMMAND_KIND.put, new Uint8Array(1_000), () => {});
			actor.worker.propose(COMMAND_KIND.put, new Uint8Array(1_000), () => {});
			harness.take('propose');
			const context = { worker: actor.worker, options: { maxTxnOps: 128, maxRequestBytes: 4_096 } };
			const queue = new WaitQueue(Buffer.from('l'), new LocalKv(context, { identify: () => ANONYMOUS }, { isOver: true }));
			queue[method]({ key: Buffer.from('l/2'), revision: 3 });
			harness.settled(1, [[harness.takeProposal().requestId, 0, '']]);
			assert.deepEqual([harness.take('propose'), actor.worker.fullness], [[], 1]);
		});
	}
}
