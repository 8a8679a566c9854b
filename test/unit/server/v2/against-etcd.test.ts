/** Compares the v2 front end and store, without the daemon, against Debian's etcd. Every response must match byte for byte. */
// Needs: etcd
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { writeState } from '../../../../src/state/v2/nodes.ts';
import { removeTempDirectory } from '../../../support/cleanup.ts';
import { eventually } from '../../../support/eventually.ts';
import { isFullForm } from '../../../support/full-form.ts';
import { type Member, startEtcd } from '../../../support/members/member.ts';
import { compareRandomRequests } from './compare-random.ts';
import { fakeWorker, type Served, serveV2 } from './fake-worker.ts';

const REQUESTS = isFullForm ? 1_500 : 400;
const FIRST_FREE_CONTAINER = 2;

let etcd: Member;
let served: Served;

before(async () => {
	etcd = await startEtcd();
	// Setting the cluster version is etcd's last internal write, so the index is stable afterward.
	const isDecided = async () => !(await (await fetch(`${etcd.clientUrl}/version`)).text()).includes('not_decided');
	await eventually(isDecided, { what: 'etcd to decide on its cluster version' });
	const index = Number((await fetch(`${etcd.clientUrl}/v2/keys`)).headers.get('x-etcd-index'));
	const worker = fakeWorker();
	worker.reader.write((view) => writeState(view, { index, nextContainer: FIRST_FREE_CONTAINER }));
	served = await serveV2(worker, { maxRequestBytes: 1_572_864 });
});
after(async () => {
	await served.close();
	etcd.client.close();
	await etcd.kill();
	removeTempDirectory(etcd.dataDir);
});

test('v2: against etcd: seeded random requests get identical responses, covering every kind of result', async () => {
	// This seed is constant, because not every seed produces every kind of result in so few requests.
	const kinds = await compareRandomRequests({ ours: served.url, theirs: etcd.clientUrl, seed: 9, requests: REQUESTS });
	const wanted = ['get', 'create', 'set', 'update', 'delete', 'compareAndSwap', 'compareAndDelete', '100', '101', '102', '104', '105', '107', '108'];
	assert.deepEqual(
		wanted.filter((kind) => !kinds.has(kind)),
		[],
		'kinds of response that never occurred',
	);
});
