/** Tests an API worker's snapshot exports against a fake offload pool: the file is removed once closed, and the limits hold. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { after, test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import type { SnapshotFile } from '../../../../src/protocol/interfaces/snapshot-exports.ts';
import type { ExportSnapshotJob, OffloadResult } from '../../../../src/protocol/offload-jobs.ts';
import { WorkerSnapshotExports } from '../../../../src/storage/etcd/snapshot-exports.ts';
import { ExportProgress } from '../../../../src/storage/fs/export-progress.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../support/cleanup.ts';
import { eventually } from '../../../support/eventually.ts';

const OPEN_MAX = 4;
const CONTENT = Buffer.alloc(150 * 4_096, 'database');
const DIGEST = createHash('sha256').update(CONTENT).digest('hex');
const HALF = CONTENT.length / 2;
const directory = makeTempDirectory('lane-exports');
after(() => removeTempDirectory(directory));

interface Offloaded {
	readonly job: ExportSnapshotJob;
	readonly finish: (result: OffloadResult) => void;
}

function openExports(): { readonly exporter: WorkerSnapshotExports; readonly jobs: Offloaded[] } {
	const jobs: Offloaded[] = [];
	const offload = (job: ExportSnapshotJob): Promise<OffloadResult> => new Promise((finish) => jobs.push({ job, finish }));
	return { exporter: new WorkerSnapshotExports({ directory, workerId: 0 }, { store: { path: '/store/1' }, offload, logger: SILENT }), jobs };
}

function write({ job, finish }: Offloaded): void {
	fs.writeFileSync(job.file, CONTENT);
	new ExportProgress(job.progress).wrote(CONTENT.length, CONTENT.length);
	finish({ ok: true, text: DIGEST });
}

const untilRemoved = () => eventually(() => fs.readdirSync(directory).length === 0, { what: 'the file to be removed' });

/** Returns null on a read error. */
async function read(file: SnapshotFile): Promise<Buffer | null> {
	const buffer = Buffer.alloc(100_000);
	const count = await new Promise<number | null>((resolve) => file.read(buffer, resolve));
	return count === null ? null : buffer.subarray(0, count);
}

async function readAll(file: SnapshotFile): Promise<Buffer> {
	const parts: Buffer[] = [];
	for (;;) {
		const bytes = await read(file);
		assert.ok(bytes !== null);
		if (bytes.length === 0) {
			return Buffer.concat(parts);
		}
		parts.push(bytes);
	}
}

test('exports: the file is read completely with its digest, and is then removed', async () => {
	const { exporter, jobs } = openExports();
	const outcome = new Promise<SnapshotFile | number>((resolve) => exporter.begin(resolve));
	write(jobs[0] as Offloaded);
	const file = await outcome;
	assert.ok(typeof file === 'object');
	assert.deepEqual([file.size, fs.readdirSync(directory).length], [CONTENT.length, 1]);
	assert.ok((await readAll(file)).equals(CONTENT));
	assert.equal(Buffer.from(file.digest()).toString('hex'), DIGEST);
	file.close();
	await untilRemoved();
});

test('exports: a canceled export signals the job, and leaves no file even if the job finishes', async () => {
	const { exporter, jobs } = openExports();
	const cancel = exporter.begin(() => assert.fail('the export was canceled'));
	const [first] = jobs as [Offloaded];
	cancel();
	assert.equal(new ExportProgress(first.job.progress).isWanted, false);
	write(first);
	await untilRemoved();
});

test('exports: the start of the file is read while the remainder is being written', async () => {
	const { exporter, jobs } = openExports();
	const outcome = new Promise<SnapshotFile | number>((resolve) => exporter.begin(resolve));
	const [{ job, finish }] = jobs as [Offloaded];
	const progress = new ExportProgress(job.progress);
	fs.writeFileSync(job.file, CONTENT.subarray(0, HALF));
	const writer = fs.openSync(job.file, 'r+');
	progress.wrote(HALF, CONTENT.length);
	const file = await outcome;
	assert.ok(typeof file === 'object');
	const parts: (Buffer | null)[] = [];
	for (let count = 0; count < HALF; count += parts.at(-1)?.length ?? 0) {
		parts.push(await read(file));
	}
	const remainder = readAll(file);
	fs.writeSync(writer, CONTENT, HALF, HALF, HALF);
	fs.closeSync(writer);
	progress.wrote(CONTENT.length, CONTENT.length);
	finish({ ok: true, text: DIGEST });
	assert.ok(Buffer.concat([...parts.map((part) => part ?? Buffer.alloc(0)), await remainder]).equals(CONTENT));
	file.close();
	await untilRemoved();
});

test('exports: a write failure halfway causes a read error, and closing the file cancels the job', async () => {
	const { exporter, jobs } = openExports();
	const outcome = new Promise<SnapshotFile | number>((resolve) => exporter.begin(resolve));
	const [{ job, finish }] = jobs as [Offloaded];
	const progress = new ExportProgress(job.progress);
	fs.writeFileSync(job.file, CONTENT.subarray(0, 4_096));
	progress.wrote(4_096, CONTENT.length);
	const file = await outcome;
	assert.ok(typeof file === 'object');
	assert.equal((await read(file))?.length, 4_096);
	const next = read(file);
	finish({ ok: false, reason: 'disk full' });
	assert.equal(await next, null);
	file.close();
	assert.equal(progress.isWanted, false);
});

test('exports: a failure returns an error code and frees its slot', async () => {
	const { exporter, jobs } = openExports();
	for (let i = 0; i < 2 * OPEN_MAX; i++) {
		const outcome = new Promise<SnapshotFile | number>((resolve) => exporter.begin(resolve));
		jobs.at(-1)?.finish({ ok: false, reason: 'disk full' });
		assert.equal(await outcome, CODES.snapshot_failed.code);
	}
});

test('exports: the number of concurrent exports is limited', () => {
	const { exporter } = openExports();
	for (let i = 0; i < OPEN_MAX; i++) {
		exporter.begin(() => {});
	}
	const outcomes: (SnapshotFile | number)[] = [];
	exporter.begin((outcome) => outcomes.push(outcome));
	assert.deepEqual(outcomes, [CODES.too_many_requests.code]);
});
