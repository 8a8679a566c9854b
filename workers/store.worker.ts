/** Entry point of the store actor: the state machine on LMDB. The store is checkpointed (fsynced) periodically and at shutdown. */

import { join } from 'node:path';
import { StoreActor } from '../src/actors/store/store-actor.ts';
import { storeMapBytes } from '../src/base/limits.ts';
import { gauge } from '../src/base/metric.ts';
import { electionTicks } from '../src/config/ticks.ts';
import { openJsonLogger } from '../src/runtime/logging/json-logger.ts';
import { maintenanceOptions } from '../src/runtime/maintenance-options.ts';
import { processClock } from '../src/runtime/process-clock.ts';
import { memoryBytes } from '../src/runtime/process-limits.ts';
import { BackgroundBudget } from '../src/runtime/scheduling/background-budget.ts';
import type { OpenActor } from '../src/runtime/threads/actor-thread.ts';
import { appliedPoint } from '../src/state/mvcc/store-state.ts';
import { disableFsync } from '../src/storage/fs/fsync.ts';
import { withWalHeadroom } from '../src/storage/fs/full-disk.ts';
import { hasFixedAddon } from '../src/storage/lmdb/library.ts';
import { openDaemonStore } from '../src/storage/store/daemon-store.ts';
import { prefetch } from '../src/storage/store/prefetch.ts';
import { separateWalOf } from '../src/storage/wal/files/location.ts';

/** A larger store could evict its own pages while it is prefetched. */
const PREFETCH_MEMORY_SHARE = 1 / 2;
const ADDON_HELP = '1 if the member runs the patched LMDB addon, or 0 if it runs the published binary, which can corrupt the store.';

export const open: OpenActor<'store'> = async ({ config, self, facts, outbox, executor, hasAllOf, offload }) => {
	if (config.unsafeNoFsync) {
		disableFsync();
	}
	const logger = openJsonLogger(config.logLevel, 'store', config.logging);
	const ports = { executor, now: () => performance.now(), logger, offload };
	// An in-memory LMDB lock table lets other threads read while the disk hangs. It has no benefit if all API workers share the store's thread.
	const locksInMemory = !hasAllOf('api', config.apiWorkers);
	const mapBytes = storeMapBytes(config.quotaBackendBytes);
	const environment = openDaemonStore(config.dataDir, facts.isLogEmpty, ports, { mapBytes, defersCommits: true, locksInMemory });
	void prefetch(join(environment.path, 'data.mdb'), PREFETCH_MEMORY_SHARE * memoryBytes());
	const applied = environment.engine.read(appliedPoint).index;
	const walDirectory = separateWalOf(config.dataDir)?.path ?? null;
	const background = new BackgroundBudget(executor);
	const actor = new StoreActor(
		{
			selfId: self.memberId,
			boot: self.boot,
			apiWorkers: config.apiWorkers,
			watchWorkers: config.watchWorkers,
			tickMilliseconds: config.heartbeatInterval,
			electionTicks: electionTicks(config),
			snapshotCount: config.snapshotCount,
			slowApplyMilliseconds: config.warningApplyDuration,
			compressesValues: config.valueCompression === 'zstd',
			prefixesMax: config.metricsPrefixes,
			largeDeletionKeys: null,
			archivesLog: config.backups !== null && config.backups.logMs > 0,
			maintenance: maintenanceOptions(config, () => withWalHeadroom(environment.headroomBytes(), walDirectory)),
		},
		{ outbox, environment, defragmenter: environment, executor, background, slice: background, logger, clock: processClock },
	);
	const close = async (): Promise<void> => {
		actor.close();
		environment.close();
	};
	const addon = gauge('quorate_lmdb_addon_patched', ADDON_HELP, hasFixedAddon() ? 1 : 0);
	const metrics = () => [...actor.metrics(), ...environment.metrics(), addon];
	return { actor, facts: { generation: environment.generation, applied }, metrics, afterIteration: null, accept: null, stopAccepting: null, close };
};
