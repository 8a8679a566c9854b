/** The step of `bench -- conditions` that compares a load on a cached WAL with the same load while the WAL is evicted from the page cache. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { must } from '../../src/base/assert.ts';
import { segmentsIn, walDirectoryOf } from '../../src/storage/wal/files/location.ts';
import type { Measured } from '../harness/results.ts';
import type { Session } from '../harness/session.ts';
import type { Step } from '../runner/case.ts';
import { compacted } from '../runner/steps.ts';

const EVICTION_INTERVAL_MS = 1_000;
/** With these operands, GNU dd only calls posix_fadvise(POSIX_FADV_DONTNEED) for the whole file. */
const EVICT_FILES = 'set -e; for file; do dd if="$file" iflag=nocache count=0 status=none; done';

/**
 * Runs `step` once with a cached WAL and once with an evicted one. The order alternates between runs, so that it favors neither. Figures that do not
 * mention the cache are those of the evicted WAL.
 */
export function cachedAndEvicted(step: Step): Step {
	const measureCached = compacted(afterCaching(step));
	const measureEvicted = compacted(whileEvicting(step));
	const runsBySession = new WeakMap<Session, number>();
	return async (session, scale) => {
		const runs = runsBySession.get(session) ?? 0;
		runsBySession.set(session, runs + 1);
		const cachedFirst = runs % 2 === 0 ? await measureCached(session, scale) : null;
		const evicted = await measureEvicted(session, scale);
		const cached = cachedFirst ?? (await measureCached(session, scale));
		const cachedWriteP50 = must(cached.figures.writeP50, 'the write p50 with a cached WAL');
		const evictedRatio = must(evicted.figures.writeP50, 'the write p50 with an evicted WAL') / cachedWriteP50;
		const cachedErrors = Object.entries(cached.errors ?? {}).map(([message, count]) => [`cached: ${message}`, count]);
		return { figures: { ...evicted.figures, cachedWriteP50, evictedRatio }, errors: { ...evicted.errors, ...Object.fromEntries(cachedErrors) } };
	};
}

/** Reading the segments undoes earlier evictions. */
function afterCaching(step: Step): Step {
	return (session, scale) => {
		for (const file of segmentFilesOf(session)) {
			readFileSync(file);
		}
		return step(session, scale);
	};
}

/** Also counts the reads of the member's disk. */
function whileEvicting(step: Step): Step {
	return async (session, scale): Promise<Measured> => {
		const volume = must(session.cluster.volumes[0], 'a volume');
		const readsBefore = volume.counts().reads;
		let isRunning = true;
		const evictRepeatedly = async (): Promise<void> => {
			while (isRunning) {
				await Promise.all([promisify(execFile)('sh', ['-c', EVICT_FILES, 'sh', ...segmentFilesOf(session)]), pause(EVICTION_INTERVAL_MS)]);
			}
		};
		const measuring = step(session, scale).finally(() => {
			isRunning = false;
		});
		const [measured] = await Promise.all([measuring, evictRepeatedly()]);
		return { ...measured, figures: { ...measured.figures, deviceReads: volume.counts().reads - readsBefore } };
	};
}

function segmentFilesOf({ member, name }: Session): readonly string[] {
	const directory = walDirectoryOf(member.dataDir);
	const files = segmentsIn(directory).map((segment) => join(directory, segment));
	if (files.length === 0) {
		throw new Error(`this case needs a quorate member, but ${name} has no WAL segments in ${directory}`);
	}
	return files;
}
