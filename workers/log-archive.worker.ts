/**
 * Entry point of the thread that archives the Raft log to the backup target for point-in-time recovery. The thread reads the log from disk, so it
 * never blocks the actors. Imports are dynamic, for the reason given in thread.worker.ts.
 */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import type { ArchiveTask } from '../src/services/backups/pitr/task.ts';

/** How often the WAL is polled for new entries. This determines how precisely a restore can match a given time. */
const POLL_MILLISECONDS = 100;

export default async function run(task: ArchiveTask): Promise<void> {
	const { LogArchive } = await import('../src/services/backups/pitr/log-archive.ts');
	const { createTarget } = await import('../src/services/backups/targets/open.ts');
	const { openJsonLogger } = await import('../src/runtime/logging/json-logger.ts');
	const { readRestoreMarker } = await import('../src/services/backups/restores/marker.ts');
	const { openLogStatusChannel } = await import('../src/services/backups/schedule/log-health.ts');
	const { readRestores } = await import('../src/services/backups/restores/records.ts');
	const { SYSTEM_CLOCKS } = await import('../src/services/backups/clock.ts');
	const { port, beatMilliseconds } = task;
	const { target, raw } = createTarget(task.targetSettings);
	const logger = openJsonLogger(task.logLevel, 'moments', task.logging);
	const importedAt = readRestoreMarker(task.dataDirectory)?.importedAt ?? 0;
	const figures = openLogStatusChannel(task.dataDirectory);
	const ports = { ...SYSTEM_CLOCKS, target, logger, restores: () => readRestores(raw), random: () => randomInt(2 ** 32) };
	const archive = new LogArchive({ ...task, importedAt }, ports);
	const pollTimer = setInterval(() => archive.poll(), POLL_MILLISECONDS);
	const end = new AbortController();
	void once(port, 'message').then(() => end.abort());
	archive.poll();
	while (!end.signal.aborted) {
		const began = performance.now();
		await archive.beat();
		figures.postMessage(archive.status);
		port.postMessage(archive.status);
		await pause(began + beatMilliseconds - performance.now(), end.signal);
	}
	clearInterval(pollTimer);
	await archive.close();
	figures.close();
	port.close();
}

function pause(milliseconds: number, signal: AbortSignal): Promise<void> {
	return new Promise((resolve) => {
		const timer = setTimeout(done, Math.max(0, milliseconds));
		signal.addEventListener('abort', done);
		function done(): void {
			clearTimeout(timer);
			signal.removeEventListener('abort', done);
			resolve();
		}
	});
}
