import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTraces } from '../../../../src/server/tracing/open-telemetry.ts';
import { eventually } from '../../../support/eventually.ts';
import { startTraceCollector } from '../../../support/monitoring/trace-collector.ts';

const STATUS_COUNT = 17;

test('traces: six status codes mark a span as failed, and attributes have the names of all etcd versions', async (t) => {
	const collector = await startTraceCollector();
	const settings = { address: collector.address, serviceName: 'etcd', instanceId: '', samplingRate: 1_000_000 };
	const traces = openTraces(settings, { version: '0', logger: { log: () => {} } as never });
	t.after(() => collector.close());
	for (let status = 0; status < STATUS_COUNT; status++) {
		const times = { began: Date.now(), ended: Date.now() };
		traces.begin({ path: '/etcdserverpb.KV/Put', parent: null, ...times, status, requestBytes: 1, responseBytes: 1, remoteAddress: '' })?.(null);
	}
	traces.close(() => {});
	await eventually(() => collector.spans.length === STATUS_COUNT, { what: 'all spans at the collector' });
	const failed = collector.spans.filter(({ isError }) => isError).map(({ attributes }) => attributes);
	assert.deepEqual(
		failed.map((each) => `${each['rpc.system']} ${each['rpc.system.name']} ${each['rpc.grpc.status_code']} ${each['rpc.response.status_code']}`),
		['2 UNKNOWN', '4 DEADLINE_EXCEEDED', '12 UNIMPLEMENTED', '13 INTERNAL', '14 UNAVAILABLE', '15 DATA_LOSS'].map((status) => `grpc grpc ${status}`),
	);
});
