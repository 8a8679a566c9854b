/** Bulk clients request more memory than a member's pools have. Neither they nor the bystander may get an error. */
import { delay } from '../support/eventually.ts';
import type { Case } from './cases.ts';
import type { Dataset, Load } from './clients.ts';
import { withHaproxy } from './haproxy.ts';
import { LARGE_PUT, MB, puts, scaled, suspend } from './scenarios.ts';
import { HALF_GIB, ONE_GIB, type Setup } from './servers.ts';
import type { Scenario, Trial } from './trial.ts';

const ONE_GIB_WITH_AUTH: Setup = { ...ONE_GIB, hasAuth: true };
const LARGE_VALUE: Dataset = { prefix: 'large-value', keys: 1, valueBytes: MB };
const LARGE_GET: Load = { operation: 'list', data: LARGE_VALUE };

const UPLOAD_40: Load = { ...LARGE_PUT, calls: scaled(40), link: { bytesPerSecond: 2 * MB } };
const UPLOAD_100: Load = { ...LARGE_PUT, calls: scaled(100), link: { bytesPerSecond: 2.5 * MB } };
/** Each JSON call has its own connection and link. In base64, these puts take as long as those over gRPC. */
const JSON_UPLOAD_100: Load = { ...UPLOAD_100, protocol: 'json', link: { bytesPerSecond: 33_000 } };
const SLOW_DOWNLOAD: Load = { ...LARGE_GET, calls: scaled(150), link: { bytesPerSecond: 5 * MB } };
const SUSPENDED_DOWNLOAD: Load = { ...LARGE_GET, calls: scaled(400) };

/** Enough for the first frames of dozens of puts, but too little to complete one. */
const SUSPENDED_UPLOAD_BYTES = 900_000;
/** Covers the 10 s after which a member evicts a stalled client, and one deadline of the bystander after that. */
const SUSPENDED_MS = 16_000;

/** Cases that need much CPU time. */
export const BULK_BURST_CASES: readonly Case[] = [
	{
		name: 'bulk-writers-200x10',
		setup: HALF_GIB,
		scenario: puts({ data: { prefix: 'put', keys: 0, valueBytes: 100_000 }, clients: scaled(200), calls: 10 }),
	},
	{ name: 'bulk-haproxy', setup: ONE_GIB, scenario: putThroughHaproxy },
];

export const BULK_HALF_GIB_CASES: readonly Case[] = [
	...slowAndSuspendedCases('512mib', HALF_GIB, UPLOAD_40),
	{ name: 'bulk-slow-range-streams', setup: HALF_GIB, scenario: slow({ ...SLOW_DOWNLOAD, operation: 'range-stream' }), etcd: 'concurrently' },
];
export const BULK_ONE_GIB_CASES = slowAndSuspendedCases('1gib', ONE_GIB, UPLOAD_100);

export const BULK_ANONYMOUS_CASES: readonly Case[] = [
	{ name: 'bulk-anonymous-grpc', setup: ONE_GIB_WITH_AUTH, scenario: withoutCredentials(UPLOAD_100), etcd: 'concurrently' },
	{ name: 'bulk-anonymous-json', setup: ONE_GIB_WITH_AUTH, scenario: withoutCredentials(JSON_UPLOAD_100), etcd: 'concurrently' },
];

function slowAndSuspendedCases(memory: string, setup: Setup, upload: Load): readonly Case[] {
	return [1, 10].flatMap((clients) => {
		const makeCase = (kind: string, scenario: Scenario, etcd: Case['etcd'] = 'concurrently'): Case => {
			return { name: `bulk-${kind}-${clients}-in-${memory}`, setup, scenario, etcd };
		};
		return [
			makeCase('slow-uploaders', slow({ ...upload, clients })),
			makeCase('slow-readers', slow({ ...SLOW_DOWNLOAD, clients })),
			makeCase('suspended-uploaders', suspended({ ...upload, clients, link: { ...upload.link, pauseAfterBytes: SUSPENDED_UPLOAD_BYTES } })),
			// For ten readers, etcd would hold 4 GB of responses in memory.
			makeCase('suspended-readers', suspended({ ...SUSPENDED_DOWNLOAD, clients }), clients === 1 ? 'concurrently' : 'never'),
		];
	});
}

function slow(load: Load): Scenario {
	return async (trial) => {
		await trial.fill(LARGE_VALUE);
		await trial.transfer({ ...load, deadlineSeconds: 150 });
	};
}

function suspended(load: Load): Scenario {
	return async (trial) => {
		await trial.fill(LARGE_VALUE);
		await suspend(trial, load);
		await delay(SUSPENDED_MS);
	};
}

function withoutCredentials(load: Load): Scenario {
	return (trial) => trial.transfer({ ...load, rootPassword: '', expectedError: 'etcdserver: user name is empty' }, 'refused put');
}

function putThroughHaproxy(trial: Trial): Promise<void> {
	return withHaproxy(trial.servers.first.member.clientUrl, (url) => trial.transfer({ ...LARGE_PUT, calls: scaled(100), endpoints: [url] }));
}
