/** Moves auth data from Debian's etcd through a quorate store into another etcd. Users, passwords, roles and the enabled flag must be preserved. */
// Needs: etcd, etcdctl
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { runToCompletion } from '../../src/base/jobs/steps.ts';
import { SILENT } from '../../src/protocol/interfaces/logger.ts';
import { AuthTableCache } from '../../src/state/auth/auth-table.ts';
import { checkRange } from '../../src/state/auth/check.ts';
import { readEtcdAuth } from '../../src/storage/etcd/auth.ts';
import { BboltFileReader } from '../../src/storage/etcd/bbolt/file-reader.ts';
import { exportSnapshot } from '../../src/storage/etcd/export.ts';
import { importSnapshot } from '../../src/storage/etcd/import.ts';
import { EtcdSnapshotFile } from '../../src/storage/etcd/snapshot-file.ts';
import { openDaemonStore } from '../../src/storage/store/daemon-store.ts';
import { makeTempDirectory, removeTempDirectory } from '../support/cleanup.ts';
import { mustEtcdctl } from '../support/clients/etcdctl.ts';
import { type Member, startEtcd } from '../support/members/member.ts';
import { run } from '../support/processes/run.ts';

const directory = makeTempDirectory('snapshot-auth');
const members: Member[] = [];
const FOUNDING = {
	clusterId: 'c',
	members: [{ slot: 1 as never, id: 'a1', name: '', peerUrls: ['http://127.0.0.1:2380'], clientUrls: [], learner: false }],
};
const ROOT = ['--user', 'root:secret'];

after(async () => {
	for (const member of members) {
		member.client.close();
		await member.kill();
		removeTempDirectory(member.dataDir);
	}
	removeTempDirectory(directory);
});

async function startedEtcd(dataDir?: string): Promise<string> {
	const etcd = await startEtcd({ flags: { 'bcrypt-cost': '4' }, ...(dataDir === undefined ? {} : { dataDir }) });
	members.push(etcd);
	return etcd.clientUrl;
}

/** Returns etcdctl's output for all auth data, using password authentication. */
async function describeAuth(url: string): Promise<readonly string[]> {
	const queries = [
		['user', 'list'],
		['user', 'get', 'ann'],
		['user', 'get', 'cert'],
		['role', 'list'],
		['role', 'get', 'reader'],
	];
	const lines: string[] = [];
	for (const args of queries) {
		lines.push(await mustEtcdctl([url], [...args, ...ROOT]));
	}
	lines.push(await mustEtcdctl([url], ['get', 'a/1', '--user', 'ann:pass']));
	return lines;
}

/** Imports the file into a store, as `quorate import` does, and exports it again, as a member does for a client's snapshot. */
function throughStore(file: string, out: string): void {
	const snapshot = new EtcdSnapshotFile(file);
	const dataDirectory = join(directory, 'store');
	fs.mkdirSync(dataDirectory);
	const reader = new BboltFileReader(snapshot);
	runToCompletion(importSnapshot(reader, { dataDirectory, founding: FOUNDING, auth: readEtcdAuth(reader) }, () => {}));
	snapshot.close();
	const environment = openDaemonStore(dataDirectory, false, { executor: { run: (work) => work() }, now: () => 0, logger: SILENT });
	try {
		environment.engine.read((view) => {
			const table = new AuthTableCache().of(view);
			const identity = { user: 'ann', revision: table.revision };
			const codes = ['a/1', 'b'].map((key) => checkRange(table, identity, { key: Buffer.from(key), rangeEnd: new Uint8Array(0) }) === 0);
			assert.deepEqual([table.enabled, ...codes], [true, true, false]);
			exportSnapshot(view, { path: out, isWanted: () => true });
		});
	} finally {
		environment.close();
	}
}

test("snapshot: users, passwords and roles survive a round trip from Debian's etcd through a store back into etcd", async () => {
	const from = await startedEtcd();
	for (const args of [
		['put', 'a/1', 'value'],
		['user', 'add', 'root:secret'],
		['user', 'add', 'ann:pass'],
		['user', 'add', 'cert', '--no-password'],
		['role', 'add', 'reader'],
		['role', 'grant-permission', 'reader', 'read', 'a/', 'a0'],
		['role', 'grant-permission', 'reader', 'write', 'a/', '--from-key'],
		['role', 'grant-permission', 'reader', 'readwrite', 'c'],
		['user', 'grant-role', 'ann', 'reader'],
		['user', 'grant-role', 'root', 'root'],
		['auth', 'enable'],
	]) {
		await mustEtcdctl([from], args);
	}
	const expected = await describeAuth(from);
	const file = join(directory, 'from.db');
	await mustEtcdctl([from], ['snapshot', 'save', file, ...ROOT]);
	const out = join(directory, 'out.db');
	throughStore(file, out);
	const restored = join(directory, 'restored');
	const flags = ['--data-dir', restored, '--name', 'm1', '--initial-cluster', 'm1=http://localhost:2380', '--skip-hash-check'];
	const { code, stderr } = await run('etcdctl', ['snapshot', 'restore', out, ...flags], { env: { ETCDCTL_API: '3' } });
	assert.equal(code, 0, stderr);
	assert.deepEqual(await describeAuth(await startedEtcd(restored)), expected);
});
