import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { varsRoute } from '../../../../src/server/http/vars-route.ts';
import { FrontEndHarness } from '../grpc/front-end-harness.ts';

let harness: FrontEndHarness;

before(async () => {
	const memory = { rss: 300, heapTotal: 200, heapUsed: 150 };
	const describe = () => ({ commandLine: ['node', '--name=a'], descriptorLimit: 1_024, memory });
	harness = await FrontEndHarness.open([varsRoute({ memberId: 'ab', describe, queryStatus: (done) => done(null), isLeader: () => true })]);
});
after(() => harness.close());

test("http: vars: the process is reported in etcd's format", async () => {
	const response = await fetch(`${harness.url}/debug/vars`);
	assert.deepEqual([response.status, response.headers.get('content-type')], [200, 'application/json']);
	assert.deepEqual(await response.json(), {
		cmdline: ['node', '--name=a'],
		file_descriptor_limit: 1_024,
		memstats: { Alloc: 150, Sys: 300, HeapAlloc: 150, HeapSys: 200, HeapInuse: 150, HeapIdle: 50 },
		'raft.status': null,
	});
});
