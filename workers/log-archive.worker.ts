/**
 * Entry point of the thread that archives the Raft log to the backup target for point-in-time recovery. The thread reads the log from disk, so it
 * never blocks the actors. Imports are dynamic, for the reason given in thread.worker.ts.
 */

import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ArchiveTask } from '../src/services/backups/pitr/task.ts';

/** How often the WAL is polled for new entries. This determines how precisely a restore can match a given time. */
const POLL_MILLISECONDS = 100;

export default async function run(task: ArchiveTask): Promise<void> {
	(await import('../src/runtime/threads/thread-name.ts')).nameThread('log-archive');
	const { LogArchive } = await import('../src/services/backups/pitr/log-archive.ts');
	const { createTarget } = await import('../src/services/backups/targets/open.ts');
	const { openJsonLogger } = await import('../src/runtime/logging/json-logger.ts');
	const { readRestoreMarker } = await import('../src/services/backups/restores/marker.ts');
	const { Broadcast } = await import('../src/runtime/threads/broadcast.ts');
	const { readRestores } = await import('../src/services/backups/restores/records.ts');
	const { findRefusal } = await import('../src/services/backups/restores/history.ts');
	const { readStoreIds } = await import('../src/services/backups/restores/store-ids.ts');
	const { SYSTEM_CLOCKS } = await import('../src/services/backups/clock.ts');
	const { port, beatMilliseconds } = task;
	const { target, raw } = createTarget(task.targetSettings);
	const logger = openJsonLogger(task.logLevel, 'moments', task.logging);
	const importedAt = readRestoreMarker(task.dataDirectory)?.importedAt ?? 0;
	const statuses = new Broadcast('log_archive', () => {});
	const ports = {
		...SYSTEM_CLOCKS,
		target,
		logger,
		restores: () => readRestores(raw),
		refusal: () => findRefusal(raw, { clusterId: task.cluster, storeIds: readStoreIds(task.dataDirectory), keyFile: task.targetSettings.keyFile }),
		random: () => randomInt(2 ** 32),
	};
	const archive = new LogArchive({ ...task, importedAt }, ports);
	const pollTimer = setInterval(() => archive.poll(), POLL_MILLISECONDS);
	const end = new AbortController();
	void once(port, 'message').then(() => end.abort());
	archive.poll();
	while (!end.signal.aborted) {
		const began = performance.now();
		await archive.beat();
		statuses.post(archive.status);
		await sleep(Math.max(0, began + beatMilliseconds - performance.now()), null, { signal: end.signal }).catch(() => null);
	}
	clearInterval(pollTimer);
	archive.poll();
	await archive.close();
	statuses.close();
	port.close();
}
