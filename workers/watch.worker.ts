/** Entry point of a watch worker: the watch actor with its own store reader. */

import { RevisionPins } from '../src/actors/api/revision-pins.ts';
import { BATCH_INTERVAL_MILLISECONDS } from '../src/actors/watch/batching.ts';
import type { NotifyStore } from '../src/actors/watch/subscription.ts';
import { WatchActor } from '../src/actors/watch/watch-actor.ts';
import { hexToId } from '../src/base/bytes.ts';
import { ticksOf } from '../src/base/duration.ts';
import { WATCH_SLICE_RECORDS } from '../src/base/limits.ts';
import { divideMemory } from '../src/config/memory-budget.ts';
import { makeHeaderIds } from '../src/protocol/etcdpb/response-header.ts';
import type { Executor } from '../src/protocol/interfaces/executor.ts';
import { processClock } from '../src/runtime/process-clock.ts';
import { memoryBytes } from '../src/runtime/process-limits.ts';
import { fairQueue } from '../src/runtime/scheduling/fair-queue.ts';
import type { OpenActor } from '../src/runtime/threads/actor-thread.ts';
import { LmdbReaders } from '../src/storage/lmdb/reader-provider.ts';

/** etcd fragments a response at its request size limit plus 512 KiB of gRPC overhead. */
const FRAGMENT_OVERHEAD_BYTES = 512 * 1_024;

export const open: OpenActor<'watch'> = async ({ config, self, workerId, facts, outbox, runNow }) => {
	const notifyStore: NotifyStore = (kind) => outbox.post('store', { kind, workerId });
	const reportPin = (oldest: number): void => outbox.post('store', { kind: 'revision_pinned', workerId: config.apiWorkers + workerId, oldest });
	// Catch-up work for lagging watchers yields to socket I/O, so that a client can read one batch of events while the next is built.
	const executor: Executor = { run: (slice) => fairQueue.add(() => runNow(slice)) };
	const actor = new WatchActor(
		{
			ids: makeHeaderIds(hexToId(self.clusterId), hexToId(self.memberId)),
			apiWorkers: config.apiWorkers,
			generation: facts.generation,
			progressTicks: ticksOf(config.heartbeatInterval)(config.watchProgressNotifyInterval),
			fragmentBytes: config.maxRequestBytes + FRAGMENT_OVERHEAD_BYTES,
			sliceRecords: WATCH_SLICE_RECORDS,
			unackedBytesMax: divideMemory(memoryBytes(), config).events,
		},
		{
			outbox,
			readers: new LmdbReaders(config.dataDir),
			executor,
			batchTimer: { run: (work) => void setTimeout(() => runNow(work), BATCH_INTERVAL_MILLISECONDS).unref() },
			clock: processClock,
			notifyStore,
			pins: new RevisionPins(reportPin, config.heartbeatInterval),
			history: null,
		},
	);
	return {
		actor,
		facts: null,
		metrics: () => actor.metrics(),
		afterIteration: null,
		accept: null,
		stopAccepting: null,
		close: async () => actor.close(),
	};
};
