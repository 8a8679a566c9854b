/** A member's threads, as the kernel and the member's own metrics see them. `npm run prove -- thread-loads` compares them under many loads. */
// Needs: linux
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { type Member, startMember } from '../../support/members/member.ts';
import { actorThreads } from '../../support/processes/cpu-limits.ts';

const LISTS = 40;
let member: Member;

before(async () => {
	member = await startMember({ flags: { placement: 'raft+log+peer,store,watch,api', 'api-workers': '1' } });
});
after(() => member.stop());

test('cluster: threads: the kernel knows each actor thread by name', () => {
	assert.deepEqual([...actorThreads(member.pid).values()].sort(), ['api/0', 'raft+log+peer', 'store', 'watch/0']);
});

test("cluster: threads: an API worker's busy time includes the lists that it serves outside the actor loop", async () => {
	await Promise.all(Array.from({ length: 300 }, (_, i) => member.client.put(`/listed/${i}`, 'x'.repeat(1_000))));
	const [id] = [...actorThreads(member.pid)].find(([, name]) => name === 'api/0') ?? [];
	const kernelSeconds = (): number => Number.parseInt(readFileSync(`/proc/${member.pid}/task/${id}/schedstat`, 'utf8'), 10) / 1e9;
	const reportedSeconds = async (): Promise<number> => {
		const page = await (await fetch(`${member.clientUrl}/metrics`)).text();
		return Number(/^quorate_actor_busy_seconds_total\{actor="api\/0".*\} (\S+)$/m.exec(page)?.[1]);
	};
	const [reportedBefore, kernelBefore] = [await reportedSeconds(), kernelSeconds()];
	const body = JSON.stringify({ key: btoa('/listed/'), range_end: btoa('/listed0') });
	for (let i = 0; i < LISTS; i++) {
		await (await fetch(`${member.clientUrl}/v3/kv/range`, { method: 'POST', body })).arrayBuffer();
	}
	const [onCpu, reported] = [kernelSeconds() - kernelBefore, (await reportedSeconds()) - reportedBefore];
	// The reported interval contains the kernel's, and also counts any wait for a CPU.
	assert.ok(reported >= 0.9 * onCpu, `${reported} s reported, ${onCpu} s on a CPU`);
});
