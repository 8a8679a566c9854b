/** Checks a request to start a migration, and the source that it names, before anything is stored. */
import { createSecureContext } from 'node:tls';
import { CODES } from '../../base/error-codes.ts';
import { reasonOf } from '../../base/reason.ts';
import { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import type { MigrationStart } from '../../server/grpc/migration-control.ts';
import { isAuthEnabled } from './access.ts';
import { LocalError } from './local-store.ts';
import { isEtcdError, SourceClient, tlsOf } from './source.ts';
import { AUTH_BYPASS_ADVICE, authBypassOf, type Responder, surveyV2 } from './survey.ts';

const ENDPOINTS_MAX = 16;
const UNTRUSTED = /unable to verify|unable to get .*issuer|self-signed certificate|certificate signature failure/;
const NOT_GRPC = /Protocol error|expected a gRPC response|no application protocol|closed before the server responded/;
const SAME_CLUSTER_ID =
	'--source names this cluster itself, or one with the same cluster ID: in that case, create this cluster with another --initial-cluster-token';

/** Returns the source's cluster ID, or throws a LocalError with the reason for refusing the request. */
export async function checkSource(request: MigrationStart, own: { readonly clusterId: string; readonly isAuthEnabled: boolean }): Promise<string> {
	const { endpoints, credentials, discardsV2, allowsAuthBypass } = request;
	validate(request);
	const source = new SourceClient({ endpoints, credentials, clusterId: null });
	try {
		const responders = await respondersOf(source);
		const ids = new Set(responders.map((each) => each.clusterId));
		const [clusterId = ''] = ids;
		if (ids.size > 1 || BigInt(`0x${clusterId}`) === BigInt(`0x${own.clusterId}`)) {
			throw refusal(ids.size > 1 ? `--source names members of different clusters: ${[...ids].join(', ')}` : SAME_CLUSTER_ID);
		}
		// This call needs the root role, as snapshots and hashes do.
		await source.call('Auth/UserList', pb.AuthUserListRequest.encode({}), pb.AuthUserListResponse);
		if (own.isAuthEnabled && !(await isAuthEnabled(source))) {
			throw refusal("this cluster has auth enabled, but etcd has not: copying etcd's users and roles would disable it");
		}
		const [obstacle] = discardsV2 ? [] : (await surveyV2(source, responders)).obstacles;
		if (obstacle !== undefined) {
			throw refusal(obstacle);
		}
		const authBypass = allowsAuthBypass ? '' : authBypassOf(responders);
		if (authBypass !== '' && (await isAuthEnabled(source))) {
			throw refusal(`at the cutover, ${authBypass}: ${AUTH_BYPASS_ADVICE}`);
		}
		return clusterId;
	} catch (error) {
		throw error instanceof LocalError ? error : refusal(`cannot use etcd at ${endpoints.join(',')}: ${explain(error, request)}`);
	} finally {
		source.close();
	}
}

function explain(error: unknown, { endpoints, credentials: { ca, cert } }: MigrationStart): string {
	// Node's own advice is about its command line, which the operator does not control.
	const reason = reasonOf(error).replace(/; if the root CA is installed locally.*/, '');
	if (isEtcdError(error, 'permission denied') || isEtcdError(error, 'user name is empty')) {
		return `${reason}; --source-user, or the name in --source-cert, must have the root role`;
	}
	if (UNTRUSTED.test(reason)) {
		return `${reason}; --source-cacert must be the CA that has signed the certificates of etcd's members`;
	}
	const missing = [...(ca === '' ? ['--source-cacert'] : []), ...(cert === '' ? ['--source-cert and --source-key'] : [])];
	const advice = [
		...(NOT_GRPC.test(reason) ? ["--source must have etcd's client URLs (usually port 2379), not its peer URLs, and the right scheme"] : []),
		...(missing.length > 0 && endpoints.some((url) => url.startsWith('https:')) ? [`TLS may need ${missing.join(', ')}`] : []),
	];
	return [reason, ...advice].join('; ');
}

/** Members that are down are tolerated, unless all are. The driver's survey reports them. */
async function respondersOf(source: SourceClient): Promise<readonly (Responder & { readonly clusterId: string })[]> {
	const inspect = async (member: SourceClient) => ({ clusterId: (await member.head()).clusterId, ...(await member.status()) });
	const members = source.options.endpoints.map((endpoint) => source.at(endpoint));
	const results = await Promise.allSettled(members.map((member) => inspect(member).finally(() => member.close())));
	const responders = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
	if (responders.length === 0 && results[0]?.status === 'rejected') {
		throw results[0].reason;
	}
	return responders;
}

function validate({ endpoints, credentials }: MigrationStart): void {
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
		createSecureContext(tlsOf(credentials));
	} catch (error) {
		throw refusal(`--source-cert and --source-key must be a matching pair in PEM format: ${reasonOf(error)}`);
	}
}

function refusal(reason: string): LocalError {
	return new LocalError(CODES.migration_refused.code, reason);
}
