import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { after, test } from 'node:test';
import { makeBackup } from '../../../../src/admin/backups/work/make.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { openDaemonStore } from '../../../../src/storage/store/daemon-store.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../support/cleanup.ts';

const base = makeTempDirectory('make-backup');
after(() => removeTempDirectory(base));

test("backups: make: free space is compared with the size of the backup file, which can exceed the store's", async (context) => {
	const dataDirectory = path.join(base, 'data');
	const store = openDaemonStore(dataDirectory, true, { executor: { run: (work) => work() }, now: () => 0, logger: SILENT });
	store.close();
	const loaded = loadConfig(['--backup-target', base], {}, () => ({ ok: false, problem: 'no files' }));
	assert.ok(loaded.kind === 'serve' && loaded.config.backups !== null);
	// One block is free beyond the margin of 256 MiB.
	context.mock.method(fs, 'statfsSync', () => ({ bsize: 4_096, blocks: 2 ** 24, bavail: 2 ** 16 + 1 }));
	syncBuiltinESMExports();
	const job = { settings: loaded.config.backups, dataDirectory, clusterId: 'a1', restores: false, store: store.path, usedBytes: 1_000 };
	await assert.rejects(makeBackup({ task: 'make', ...job }), /not enough free space/);
});
