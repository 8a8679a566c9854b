/** Opens the WorkerGroups of two API workers of one member, both on the test's thread. They do not keep the process alive. */
import { randomUUID } from 'node:crypto';
import { WorkerGroup } from '../../../src/runtime/shared-limits/worker-group.ts';

export function openWorkerPair(): readonly [WorkerGroup, WorkerGroup] {
	const options = { name: randomUUID(), workers: 2 };
	return [new WorkerGroup({ ...options, worker: 0 }), new WorkerGroup({ ...options, worker: 1 })];
}
