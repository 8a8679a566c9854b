/** Tests the offload pool with its real worker: jobs run on another thread, errors are results, and exports run sequentially. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { PASSWORD_MATCH, PASSWORD_MISMATCH } from '../../../../src/protocol/offload-jobs.ts';
import { OffloadPool } from '../../../../src/runtime/threads/offload.ts';
import { ExportProgress } from '../../../../src/storage/fs/export-progress.ts';
import { openDaemonStore } from '../../../../src/storage/store/daemon-store.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../support/cleanup.ts';
import { openBbolt } from '../../../support/from-etcd/bbolt-memory.ts';

const EXPORTS_MAX = 16;
const PASSWORDS_MAX = 64;
/** The minimum bcrypt cost. */
const COST = 4;
const directory = makeTempDirectory('offload');
const pool = new OffloadPool();
const store = openDaemonStore(directory, true, { executor: { run: (work) => work() }, now: () => 0, logger: SILENT });

after(async () => {
	await pool.close();
	store.close();
	removeTempDirectory(directory);
});

function jobFor(file: string, isUnwanted = false) {
	const progress = new ExportProgress();
	if (isUnwanted) {
		progress.cancel();
	}
	return { kind: 'export_snapshot', store: store.path, file: join(directory, file), progress: progress.memory } as const;
}

test('offload: an export runs on another thread, on a store that this thread has open', async () => {
	const result = await pool.run(jobFor('a.db'));
	const file = fs.readFileSync(join(directory, 'a.db'));
	assert.deepEqual(result, { ok: true, text: createHash('sha256').update(file).digest('hex') });
	assert.ok(openBbolt(file).bucketNames.includes('key'));
});

test('offload: a failed job returns its reason, and the next job still runs', async () => {
	const { ok, ...details } = await pool.run(jobFor('a.db'));
	assert.deepEqual([ok, /EEXIST/.test(JSON.stringify(details))], [false, true]);
	assert.equal((await pool.run(jobFor('b.db'))).ok, true);
});

test('offload: a canceled export does not run', async () => {
	assert.equal((await pool.run(jobFor('c.db', true))).ok, false);
	assert.equal(fs.existsSync(join(directory, 'c.db')), false);
});

test('offload: concurrent exports over the limit are rejected', async () => {
	const results = await Promise.all(Array.from({ length: EXPORTS_MAX + 2 }, (_, i) => pool.run(jobFor(`many-${i}.db`))));
	assert.deepEqual([results.filter(({ ok }) => ok).length, results.filter(({ ok }) => !ok).length], [EXPORTS_MAX, 2]);
});

test('offload: a password is hashed and compared, and a wrong one does not match', async () => {
	const hashed = await pool.run({ kind: 'hash_password', password: 'pässword', cost: COST });
	const hash = hashed.ok ? hashed.text : '';
	assert.match(hash, /^\$2b\$04\$.{53}$/);
	const compare = (password: string) => pool.run({ kind: 'compare_password', password, hash });
	assert.deepEqual(await compare('pässword'), { ok: true, text: PASSWORD_MATCH });
	assert.deepEqual(await compare('passw'), { ok: true, text: PASSWORD_MISMATCH });
});

test('offload: concurrent password jobs over the limit are rejected, and no result contains the password', async () => {
	const results = await Promise.all(
		Array.from({ length: PASSWORDS_MAX + 3 }, () => pool.run({ kind: 'hash_password', password: 's3cret', cost: COST })),
	);
	assert.equal(results.filter(({ ok }) => !ok).length, 3);
	assert.ok(!JSON.stringify(results).includes('s3cret'));
});
