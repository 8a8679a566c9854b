/** Checks a request to start a migration, and the source that it names, before anything is stored. */
import { createSecureContext } from 'node:tls';
import { CODES } from '../../base/error-codes.ts';
import { reasonOf } from '../../base/reason.ts';
import { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import type { MigrationStart } from '../../server/grpc/migration-control.ts';
import { isAuthEnabled } from './access.ts';
import { LocalError } from './local-store.ts';
import { isEtcdError, SourceClient } from './source.ts';
import { v2Obstacles } from './survey.ts';

const ENDPOINTS_MAX = 16;
const SAME_CLUSTER_ID =
	'--source names this cluster itself, or one with the same cluster ID: in that case, create this cluster with another --initial-cluster-token';

/** Returns the source's cluster ID, or throws a LocalError with the reason for refusing the request. */
export async function checkSource(request: MigrationStart, own: { readonly clusterId: string; readonly isAuthEnabled: boolean }): Promise<string> {
	const { endpoints, credentials, discardsV2 } = request;
	validate(request);
	const source = new SourceClient({ endpoints, credentials, clusterId: null });
	try {
		const ids = await clusterIdsOf(source);
		const [clusterId = ''] = ids;
		if (ids.size > 1 || BigInt(`0x${clusterId}`) === BigInt(`0x${own.clusterId}`)) {
			throw refusal(ids.size > 1 ? `--source names members of different clusters: ${[...ids].join(', ')}` : SAME_CLUSTER_ID);
		}
		// This call needs the root role, as snapshots and hashes do.
		await source.call('Auth/UserList', pb.AuthUserListRequest.encode({}), pb.AuthUserListResponse);
		if (own.isAuthEnabled && !(await isAuthEnabled(source))) {
			throw refusal("this cluster has auth enabled, but etcd has not: copying etcd's users and roles would disable it");
		}
		const [obstacle] = discardsV2 ? [] : await v2Obstacles(source, endpoints);
		if (obstacle !== undefined) {
			throw refusal(obstacle);
		}
		return clusterId;
	} catch (error) {
		throw error instanceof LocalError ? error : refusal(`cannot use etcd at ${endpoints.join(',')}: ${reasonOf(error)}${adviceFor(error, request)}`);
	} finally {
		source.close();
	}
}

function adviceFor(error: unknown, { endpoints, credentials: { ca, cert } }: MigrationStart): string {
	if (isEtcdError(error, 'permission denied') || isEtcdError(error, 'user name is empty')) {
		return '; --source-user, or the name in --source-cert, must have the root role';
	}
	const missing = [...(ca === '' ? ['--source-cacert'] : []), ...(cert === '' ? ['--source-cert and --source-key'] : [])];
	return missing.length > 0 && endpoints.some((url) => url.startsWith('https:')) ? `; TLS may need ${missing.join(', ')}` : '';
}

/** Members that are down are tolerated, unless all are. */
async function clusterIdsOf(source: SourceClient): Promise<ReadonlySet<string>> {
	const members = source.options.endpoints.map((endpoint) => source.at(endpoint));
	const results = await Promise.allSettled(members.map((member) => member.head().finally(() => member.close())));
	const ids = new Set(results.flatMap((result) => (result.status === 'fulfilled' ? [result.value.clusterId] : [])));
	if (ids.size === 0 && results[0]?.status === 'rejected') {
		throw results[0].reason;
	}
	return ids;
}

function validate({ endpoints, credentials: { ca, cert, key } }: MigrationStart): void {
	if (endpoints.length === 0 || endpoints.length > ENDPOINTS_MAX || new Set(endpoints).size < endpoints.length) {
		throw refusal(`--source has ${endpoints.length} URLs: it must have 1 to ${ENDPOINTS_MAX}, all different`);
	}
	for (const endpoint of endpoints) {
		if (endpoint.includes('@')) {
			throw refusal('--source must not contain a user or password: use --source-user');
		}
		if (!URL.canParse(endpoint) || !/^https?:\/\/[^/?#]+\/?$/.test(endpoint)) {
			throw refusal(`--source=${endpoint}: must be http://HOST:PORT or https://HOST:PORT`);
		}
	}
	try {
		createSecureContext({ ...(ca === '' ? {} : { ca }), ...(cert === '' ? {} : { cert, key }) });
	} catch (error) {
		throw refusal(`--source-cert and --source-key must be a matching pair in PEM format: ${reasonOf(error)}`);
	}
}

function refusal(reason: string): LocalError {
	return new LocalError(CODES.migration_refused.code, reason);
}
