import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { after, test } from 'node:test';
import { takeProgress } from '../../../../src/admin/backups/run.ts';
import { makeBackup } from '../../../../src/admin/backups/work/make.ts';
import type { BackupProgress } from '../../../../src/admin/backups/work/progress.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { openDaemonStore } from '../../../../src/storage/store/daemon-store.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../support/cleanup.ts';

const base = makeTempDirectory('make-backup');
after(() => removeTempDirectory(base));

function jobOfEmptyStore(name: string) {
	const dataDirectory = path.join(base, name);
	const store = openDaemonStore(dataDirectory, true, { executor: { run: (work) => work() }, now: () => 0, logger: SILENT });
	store.close();
	const loaded = loadConfig(['--backup-target', base], {}, () => ({ ok: false, problem: 'no files' }));
	assert.ok(loaded.kind === 'serve' && loaded.config.backups !== null);
	return {
		task: 'make',
		settings: loaded.config.backups,
		dataDirectory,
		clusterId: 'a1',
		restores: false,
		store: store.path,
		usedBytes: 1_000,
	} as const;
}

test('backups: make: a slow backup reports each step up to the size of the file', async () => {
	let now = Date.UTC(2026, 0);
	const last = new Map<string, BackupProgress>();
	const slowClock = () => {
		now += 5_000;
		return now;
	};
	const { bytes } = await makeBackup(jobOfEmptyStore('slow'), slowClock, (progress) => last.set(progress.step, progress));
	const size = bytes - 32;
	assert.deepEqual(
		[...last.values()],
		['export', 'upload', 'verify'].map((step) => ({ step, bytes: size, totalBytes: size })),
	);
});

test('backups: make: lines of progress are not taken for the outcome', () => {
	const steps: string[] = [];
	const rests = ['{"step":"export"}\n{"step":"upload"}\n{"ok":true}\n', '{"step":"ver'].map((text) =>
		takeProgress(text, ({ step }) => steps.push(step)),
	);
	assert.deepEqual(
		[steps, rests],
		[
			['export', 'upload'],
			['{"ok":true}\n', '{"step":"ver'],
		],
	);
});

test("backups: make: free space is compared with the size of the backup file, which can exceed the store's", async (context) => {
	const job = jobOfEmptyStore('full');
	// One block is free beyond the margin of 256 MiB.
	context.mock.method(fs, 'statfsSync', () => ({ bsize: 4_096, blocks: 2 ** 24, bavail: 2 ** 16 + 1 }));
	syncBuiltinESMExports();
	await assert.rejects(makeBackup(job), /not enough free space/);
});
