// Needs: linux
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { FatalError } from '../../../src/base/exit-codes.ts';
import { probeData, scanData } from '../../../src/daemon/preflight/data-check.ts';
import { SILENT } from '../../../src/protocol/interfaces/logger.ts';
import { executePut } from '../../../src/state/mvcc/execute.ts';
import { LATEST } from '../../../src/state/mvcc/latest-tree.ts';
import { appliedPoint, readStoreState, writeStoreState } from '../../../src/state/mvcc/store-state.ts';
import { openDaemonStore } from '../../../src/storage/store/daemon-store.ts';
import { scanStore } from '../../../src/storage/store/integrity-scan.ts';
import { openWal } from '../../../src/storage/wal/files/open-wal.ts';
import { makeTempDirectory, removeTempDirectory } from '../../support/cleanup.ts';
import { batch } from '../../support/storage/log-fixtures.ts';

const PAGE = 4_096;
const base = makeTempDirectory('data-check');
const intact = path.join(base, 'whole');
after(() => removeTempDirectory(base));

/** Creates a data directory like a member's, but without an identity. */
before(() => {
	mkdirSync(intact, { recursive: true });
	const log = openWal(intact, 7);
	const environment = openDaemonStore(intact, true, { executor: { run: (work) => work() }, now: () => 0, logger: SILENT });
	log.append([batch({ first: 1, terms: [1, 1, 1], commit: 3 })]);
	environment.engine.write((view) => {
		const state = readStoreState(view);
		for (let i = 0; i < 3_000; i++) {
			const key = Buffer.from(`key ${i}`);
			executePut({ view, state, latest: LATEST }, put(key));
		}
		writeStoreState(view, { ...state, appliedIndex: 3, appliedTerm: 1 });
	});
	environment.checkpointNow(environment.engine.read(appliedPoint));
	environment.close();
	log.close();
});

function put(key: Uint8Array): Parameters<typeof executePut>[1] {
	return { kind: 'put', key, value: new Uint8Array(100), lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
}

/** Copies the directory and changes bytes in one of its files. */
function damagedCopy(name: string, file: string, change: (bytes: Buffer) => void): string {
	const directory = path.join(base, name);
	cpSync(intact, directory, { recursive: true });
	const bytes = readFileSync(path.join(directory, file));
	change(bytes);
	writeFileSync(path.join(directory, file), bytes);
	return directory;
}

/** Returns all leaf and branch pages, current or stale, but not the meta pages. */
function treePages(bytes: Buffer): number[] {
	const pages: number[] = [];
	for (let page = 2; (page + 1) * PAGE <= bytes.length; page++) {
		if (bytes.readUInt16LE(page * PAGE + 18) <= 2) {
			pages.push(page);
		}
	}
	return pages;
}

const damaged =
	(reason: string) =>
	(error: unknown): boolean =>
		error instanceof FatalError && error.reason === reason && error.message.includes('rebuild this member from its peers');

it('cli: data probe: intact data passes', async () => {
	assert.equal(await probeData(intact, false), true);
});

it('cli: data probe: an empty directory passes', async () => {
	const directory = path.join(base, 'empty');
	mkdirSync(directory);
	assert.equal(await probeData(directory, true), true);
});

it('cli: data probe: a corrupt store fails with store_damaged', async () => {
	const directory = damagedCopy('store', 'store/1/data.mdb', (bytes) => {
		for (const page of treePages(bytes)) {
			bytes.writeUInt16LE(9, page * PAGE + 18);
		}
	});
	await assert.rejects(probeData(directory, false), damaged('store_damaged'));
});

it('cli: data probe: a corrupt log fails with log_damaged', async () => {
	const directory = damagedCopy('log', 'log/data.mdb', (bytes) => bytes.fill(0xff, 2 * PAGE));
	await assert.rejects(probeData(directory, false), damaged('log_damaged'));
});

it('cli: scan: an intact store passes, and every record is read', async () => {
	const records = await scanData(intact).done;
	assert.ok(records !== null && records > 6_000, String(records));
});

it('cli: scan: progress is reported, and readahead is off for one tree only', async () => {
	const isRandom: boolean[] = [];
	await scanStore(
		intact,
		(line) => {
			if ('scanned' in line) {
				const mapping = readFileSync('/proc/self/smaps', 'utf8').split(path.join(intact, 'store/1/data.mdb'))[1] ?? '';
				isRandom.push(/^VmFlags:.*$/m.exec(mapping)?.[0].includes(' rr') === true);
			}
		},
		0,
	);
	assert.deepEqual(isRandom.toSorted(), [false, false, false, true, true, true]);
});

it('cli: scan: an LMDB crash or a corrupt record fails with store_damaged', async () => {
	const directory = damagedCopy('scan', 'store/1/data.mdb', (bytes) => {
		// Corrupt the nodes of all pages but the small list of trees, which belongs to the last commit.
		for (const page of treePages(bytes)) {
			if (bytes.readUInt16LE(page * PAGE + 20) > 40) {
				bytes.fill(0xee, page * PAGE + 24, page * PAGE + 1_000);
			}
		}
	});
	await assert.rejects(scanData(directory).done, damaged('store_damaged'));
});

it('cli: scan: a canceled scan reports that it did not finish', async () => {
	const scan = scanData(intact);
	scan.cancel();
	assert.equal(await scan.done, null);
});

it('cli: scan: running out of memory is not reported as corruption', async () => {
	const previous = process.env['NODE_OPTIONS'];
	process.env['NODE_OPTIONS'] = '--max-heap-size=6';
	const scan = scanData(intact);
	if (previous === undefined) {
		delete process.env['NODE_OPTIONS'];
	} else {
		process.env['NODE_OPTIONS'] = previous;
	}
	assert.equal(await scan.done, null);
});

it('cli: scan: a store that is deleted before it is opened is not reported as corrupt', async () => {
	const directory = path.join(base, 'gone');
	mkdirSync(path.join(directory, 'store'), { recursive: true });
	writeFileSync(path.join(directory, 'store', 'CURRENT'), '3\n');
	assert.equal(await scanData(directory).done, null);
});
