/** Tests that snapshot files preserve tenant limits. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import type { Slot } from '../../../../src/base/brand.ts';
import { runToCompletion } from '../../../../src/base/jobs/steps.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { encodeTenant } from '../../../../src/state/tenants/tenant.ts';
import { executeTenant, listTenants } from '../../../../src/state/tenants/tenant-tree.ts';
import { exportSnapshot } from '../../../../src/storage/etcd/export.ts';
import { importSnapshot, inspectSnapshot } from '../../../../src/storage/etcd/import.ts';
import { openDaemonStore } from '../../../../src/storage/store/daemon-store.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';
import { openBbolt } from '../../../support/from-etcd/bbolt-memory.ts';
import { Subject } from '../../state/mvcc/subject.ts';

const MEMBER = { slot: 1 as Slot, id: 'a1', name: '', peerUrls: ['http://127.0.0.1:2380'], clientUrls: [], learner: false };

function storeWith(names: readonly string[]): Subject {
	const subject = new Subject();
	for (const name of names) {
		const limits = { bytes: 1_000, keys: 10, leases: 2, watches: null, requests: 5 };
		const tenant = encodeTenant({ name, prefix: Buffer.from(`/${name}/`), user: `user-${name}`, role: '', limits });
		subject.write((view) => executeTenant(view, tenant, null));
	}
	return subject;
}

function exported({ engine }: Subject): Buffer {
	const file = path.join(makeTempDirectory('tenant-export'), 'snapshot.db');
	engine.read((view) => exportSnapshot(view, { path: file, isWanted: () => true }));
	return fs.readFileSync(file);
}

test('snapshot files: tenants: an import restores the limits, and the numbers that lease ids depend on', () => {
	const subject = storeWith(['team-b', 'team-a']);
	const dataDirectory = makeTempDirectory('tenant-import');
	const founding = { clusterId: 'c', members: [MEMBER] };
	runToCompletion(importSnapshot(openBbolt(exported(subject)), { dataDirectory, founding, auth: null }, () => {}));
	const store = openDaemonStore(dataDirectory, false, { executor: { run: (work) => work() }, now: () => 0, logger: SILENT });
	const restored = store.engine.read(listTenants);
	store.close();
	assert.equal(restored.length, 2);
	assert.deepEqual(restored, subject.engine.read(listTenants));
});

test('snapshot files: tenants: a store without tenants adds no bucket', () => {
	assert.ok(!openBbolt(exported(storeWith([]))).bucketNames.includes('quorate_tenants'));
});

test('snapshot files: tenants: a corrupt record is detected before anything is imported', () => {
	const bytes = exported(storeWith(['team-a']));
	bytes.write('9', bytes.indexOf('"bytes":1000') + '"bytes":'.length);
	assert.throws(() => runToCompletion(inspectSnapshot(openBbolt(bytes), () => {})), /invalid tenant record in bucket "quorate_tenants"/);
});
