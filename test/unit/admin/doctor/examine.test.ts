import assert from 'node:assert/strict';
import { test } from 'node:test';
import { examineCluster, watch } from '../../../../src/admin/doctor/cluster/examine.ts';
import type { ClusterEvent } from '../../../../src/protocol/interfaces/dashboard-state.ts';

/** Returns the reasons reported for a member that serves gRPC but fails HTTP requests with this error. */
async function unseenBecause(problem: string): Promise<readonly string[]> {
	const member = {
		id: '1',
		name: 'm1',
		learner: false,
		isStale: false,
		peerUrls: ['http://m1.test:2380'],
		clientUrls: ['http://m1.test:2379'],
		state: null,
	};
	const { unseen } = await examineCluster({
		events: async function* () {
			for (;;) {
				yield { members: [member], alerts: [], notices: [], causes: [] } as unknown as ClusterEvent;
			}
		},
		page: () => Promise.reject(new Error(problem)),
		servesGrpc: async () => true,
		endpoints: [],
		hash: () => Promise.reject(new Error(problem)),
	});
	return unseen.map(({ why }) => why).filter((why) => why.startsWith('http:'));
}

test('doctor: cluster: a slow member is not mistaken for a gRPC-only member', async () => {
	assert.match((await unseenBecause('socket hang up')).join(), /^http:\/\/m1\.test:2379 serves only gRPC: add/);
	assert.deepEqual(await unseenBecause('nothing heard for 10 s'), ['http://m1.test:2379: nothing heard for 10 s']);
});

test("doctor: cluster: a member's delayed first report is awaited only while some member is connected to it", async () => {
	const eventsRead = async (isUp: boolean): Promise<number> => {
		let count = 0;
		const reporting = { id: '1', isStale: false, ageMs: 0, state: { metrics: [], links: [{ id: '2', isUp }] } };
		await watch({
			events: async function* () {
				for (count = 1; ; count++) {
					const delayed = count < 5 ? { id: '2', isStale: true, state: null } : { ...reporting, id: '2' };
					yield { members: [reporting, delayed], alerts: [], notices: [], causes: [] } as unknown as ClusterEvent;
				}
			},
		});
		return count;
	};
	assert.deepEqual([await eventsRead(true), await eventsRead(false)], [5, 3]);
});

test('doctor: cluster: the first report of the member that sends the events is awaited', async () => {
	const { state } = await watch({
		events: async function* () {
			const own = { id: '1', isSelf: true, isStale: true, ageMs: 0, state: null };
			for (let count = 1; ; count++) {
				const members = [count < 5 ? own : { ...own, isStale: false, state: { version: '0.9.0', metrics: [], links: [] } }];
				yield { members, alerts: [], notices: [], causes: [] };
			}
		},
	});
	assert.equal(state.members[0].state?.version, '0.9.0');
});

test('doctor: cluster: failed requests are a notice, and failed proposals are a finding', async () => {
	const names = ['etcdHighNumberOfFailedGRPCRequests', 'etcdHighNumberOfFailedHTTPRequests', 'etcdHighNumberOfFailedProposals'];
	const alerts = names.map((name) => ({ name, severity: 'warning', member: null, what: '', cause: '', remedy: '' }));
	const { findings, notices } = await examineCluster({
		events: async function* () {
			for (;;) {
				yield { members: [], alerts, notices: [], causes: [] };
			}
		},
		endpoints: [],
	});
	assert.deepEqual([notices.map(({ name }) => name), findings.map(({ name }) => name)], [names.slice(0, 2), names.slice(2)]);
});
