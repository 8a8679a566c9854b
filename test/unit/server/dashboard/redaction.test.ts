import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterState } from '../../../../src/protocol/interfaces/dashboard-state.ts';
import { withScrape } from '../../../../src/server/dashboard/alert-metrics.ts';
import { redact } from '../../../../src/server/dashboard/redaction.ts';

const FAILED = 'grpc_server_handled_total{grpc_type="unary",grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_code="Unavailable"} 50';

test('dashboard: redaction: other users than root see disks and failing requests in order, but no client address or backup target', () => {
	const state = {
		...{ id: 'a', role: 'leader', leader: 'a', alarms: [], links: [], progress: [], elections: [], metrics: [] },
		disk: { roomBytes: -1, isShort: true, isStalled: false },
		backups: { isOverdue: true, newest: null, problem: null, place: 's3://secret' },
	};
	const alerts = [
		{ name: 'clientFlood', severity: 'warning', member: 'a', what: 'Client secret is flooding ma', cause: '', remedy: '' },
		{ name: 'quorateBackupOverdue', severity: 'critical', member: '', what: '', cause: 'No backup was found in s3://secret.', remedy: '' },
	];
	const cluster = { at: 0, members: [{ id: 'a', name: 'ma', isStale: false, state }], alerts, causes: [] } as unknown as ClusterState;
	const shown = redact(cluster, new Map([['a', withScrape(withScrape([], [], 0), [FAILED], 1_000)]]));
	assert.deepEqual(
		shown.alerts.map(({ name }) => name),
		['littleDisk', 'clientFlood', 'etcdHighNumberOfFailedGRPCRequests'],
	);
	assert.doesNotMatch(JSON.stringify(shown), /secret/);
});
