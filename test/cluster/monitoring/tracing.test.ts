/**
 * Checks the spans that an OpenTelemetry collector receives. The member continues the caller's trace, from the request through the log to the
 * response.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { KvClient } from '../../support/clients/kv-client.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { type ReceivedSpan, startTraceCollector, type TraceCollector } from '../../support/monitoring/trace-collector.ts';

const TRACE = '0af7651916cd43dd8448eb211c80319c';
const CALLER = 'b7ad6b7169203331';
const UNSAMPLED = '1af7651916cd43dd8448eb211c80319c';

let collector: TraceCollector;
let member: Member;
let spans: readonly ReceivedSpan[];

before(async () => {
	collector = await startTraceCollector();
	const flags = { 'experimental-enable-distributed-tracing': 'true', 'distributed-tracing-address': collector.address };
	member = await startMember({ flags });
	const callAs = async (traceparent: string, call: (client: KvClient) => Promise<unknown>): Promise<void> => {
		const client = new KvClient(member.clientUrl, null, { headers: { traceparent } });
		await call(client);
		client.close();
	};
	await callAs(`00-${UNSAMPLED}-${CALLER}-00`, (client) => client.put('other', '1'));
	await member.client.put('other', '2');
	await callAs(`00-${TRACE}-${CALLER}-01`, (client) => client.put('traced', '1'));
	spans = await eventually(() => (collector.spans.length > 0 ? collector.spans : null), { what: 'spans at the collector' });
});
after(async () => {
	await member.stop();
	collector.close();
});

test("cluster: tracing: a sampled call is a child span of the caller's span", () => {
	const span = spans.find(({ name }) => name === 'etcdserverpb.KV/Put');
	assert.deepEqual([span?.service, span?.trace, span?.parent, span?.attributes['rpc.method']], ['etcd', TRACE, CALLER, 'Put']);
});

test('cluster: tracing: the stages of a write follow each other within its span', () => {
	const put = spans.find(({ name }) => name === 'etcdserverpb.KV/Put');
	const stages = spans.filter(({ parent }) => parent === put?.id).sort((a, b) => Number(a.began - b.began));
	assert.deepEqual(stages.map(({ name }) => name).sort(), ['write.answer', 'write.apply', 'write.flush', 'write.queue', 'write.quorum']);
	assert.ok(
		stages.every(({ began }, at) => began >= (at === 0 ? (put?.began ?? 0n) : (stages[at - 1]?.ended ?? 0n))),
		JSON.stringify(stages, (_key, value) => (typeof value === 'bigint' ? String(value) : value)),
	);
});

test('cluster: tracing: unsampled calls are not exported', () => {
	assert.deepEqual([...new Set(spans.map(({ trace }) => trace))], [TRACE]);
});
