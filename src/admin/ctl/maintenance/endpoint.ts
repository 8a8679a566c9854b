/** The commands that contact each member individually: `endpoint health`, `endpoint status`, `endpoint hashkv` and `defrag`. */

import { existsSync } from 'node:fs';
import { showGoDuration } from '../../../base/duration.ts';
import { sizeText } from '../../../base/text/quantities.ts';
import { GRPC, RpcError } from '../../../clients/library/rpc-error.ts';
import type { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromBigint, longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import type { Fields } from '../fields.ts';
import { memberText } from '../ids.ts';
import { goString, toJson } from '../json.ts';
import { CLUSTER, KV, MAINTENANCE } from '../methods.ts';
import { type RpcResponse, type Session, textOfError } from '../session.ts';
import { showList } from '../show.ts';
import { tableOf } from '../table.ts';

interface Health {
	readonly endpoint: string;
	readonly health: boolean;
	readonly took: string;
	/** Empty if the endpoint is healthy. */
	readonly error: string;
}
interface EndpointResult<Response> {
	readonly endpoint: string;
	readonly response: RpcResponse<Response>;
}

const ALARMS = ['UNKNOWN', 'NOSPACE', 'CORRUPT'];
const STATUS_TITLES = [
	...['endpoint', 'ID', 'version', 'storage version', 'db size', 'in use', 'percentage not in use', 'quota', 'is leader', 'is learner'],
	...['raft term', 'raft index', 'raft applied index', 'errors', 'downgrade target version', 'downgrade enabled'],
];

export async function health(context: Context): Promise<void> {
	const { session, out, warn } = context;
	const list = await Promise.all(
		(await endpointsOf(context)).map((endpoint) => session.withMember(endpoint, (member) => checkHealth(member, endpoint))),
	);
	showList(context, {
		simple: () => {
			for (const { endpoint, took, error } of list) {
				if (error === '') {
					out.line(`${endpoint} is healthy: successfully committed proposal: took = ${took}`);
				} else {
					warn(`${endpoint} is unhealthy: failed to commit proposal: ${error}`);
				}
			}
		},
		json: () =>
			out.line(
				`[${list.map(({ endpoint, health: isHealthy, took, error }) => `{"endpoint":${goString(endpoint)},"health":${isHealthy},"took":"${took}"${error === '' ? '' : `,"error":${goString(error)}`}}`).join(',')}]`,
			),
		fields: (fields) => {
			for (const { endpoint, health: isHealthy, took, error } of list) {
				fields.quoted('Endpoint', endpoint);
				fields.unquoted('Health', isHealthy);
				fields.unquoted('Took', took);
				fields.unquoted('Error', error);
				out.line();
			}
		},
		table: () =>
			out.write(
				tableOf(
					['endpoint', 'health', 'took', 'error'],
					list.map((each) => [each.endpoint, String(each.health), each.took, each.error]),
				),
			),
	});
	if (list.some(({ error }) => error !== '')) {
		throw new Failure(EXIT.error, 'unhealthy cluster');
	}
}

/** A linearizable read proves that there is a quorum. As in etcdctl, a permission error also counts as healthy. */
async function checkHealth(member: Session, endpoint: string): Promise<Health> {
	const startedAt = performance.now();
	try {
		await member.call(KV.range, { key: Buffer.from('health') }).catch((error: unknown) => {
			if (!(error instanceof RpcError && error.code === GRPC.permissionDenied)) {
				throw error;
			}
		});
		const took = showGoDuration(performance.now() - startedAt);
		const alarms = await member.call(MAINTENANCE.alarm, {}).then(
			({ message }) => (message.alarms ?? []).map(({ alarm }) => `${ALARMS[alarm ?? 0] ?? 'UNKNOWN'} `),
			() => null,
		);
		const error = alarms === null ? 'Unable to fetch the alarm list' : alarms.length === 0 ? '' : `Active Alarm(s): ${alarms.join('')}`;
		return { endpoint, health: error === '', took, error };
	} catch (error) {
		return { endpoint, health: false, took: showGoDuration(performance.now() - startedAt), error: textOfError(error) };
	}
}

export async function status(context: Context): Promise<void> {
	const { out } = context;
	const { list, failure } = await queryEach(context, 'status', (member) => member.call(MAINTENANCE.status, {}));
	const rows = list.map(({ endpoint, response }) => statusRow(endpoint, response.message));
	showList(context, {
		simple: () => out.lines(rows.map((row) => row.join(', '))),
		json: () => out.line(jsonOf(list, 'Status')),
		fields: (fields) => {
			for (const each of list) {
				statusFields(fields, each);
				out.line();
			}
		},
		table: () => out.write(tableOf(STATUS_TITLES, rows)),
	});
	if (failure !== null) {
		throw new Failure(EXIT.error, '');
	}
}

function statusRow(endpoint: string, status: pb.StatusResponse.$Shape): readonly string[] {
	const { dbSize, dbSizeInUse, dbSizeQuota, header, leader, downgradeInfo } = status;
	const [size, used] = [Number(dbSize ?? 0), Number(dbSizeInUse ?? 0)];
	return [
		endpoint,
		memberText(header?.member_id),
		status.version ?? '',
		status.storageVersion ?? '',
		sizeText(size),
		sizeText(used),
		`${size === 0 ? 0 : 100 - Math.trunc((used * 100) / size)}%`,
		sizeText(Number(dbSizeQuota ?? 0)),
		String(memberText(leader) === memberText(header?.member_id)),
		String(status.isLearner ?? false),
		String(status.raftTerm ?? 0),
		String(status.raftIndex ?? 0),
		String(status.raftAppliedIndex ?? 0),
		(status.errors ?? []).join(', '),
		downgradeInfo?.targetVersion ?? '',
		String(downgradeInfo?.enabled ?? false),
	];
}

function statusFields(fields: Fields, { endpoint, response: { message } }: EndpointResult<pb.StatusResponse.$Shape>): void {
	fields.header(message.header);
	fields.quoted('Version', message.version ?? '');
	fields.quoted('StorageVersion', message.storageVersion ?? '');
	fields.unquoted('DBSize', message.dbSize ?? 0);
	fields.unquoted('DBSizeInUse', message.dbSizeInUse ?? 0);
	fields.unquoted('DBSizeQuota', message.dbSizeQuota ?? 0);
	fields.unquoted('Leader', message.leader ?? 0);
	fields.unquoted('IsLearner', message.isLearner ?? false);
	fields.unquoted('RaftIndex', message.raftIndex ?? 0);
	fields.unquoted('RaftAppliedIndex', message.raftAppliedIndex ?? 0);
	fields.unquoted('Errors', `[${(message.errors ?? []).join(' ')}]`);
	fields.quoted('Endpoint', endpoint);
	fields.quoted('DowngradeTargetVersion', message.downgradeInfo?.targetVersion ?? '');
	fields.unquoted('DowngradeEnabled', message.downgradeInfo?.enabled ?? false);
}

export async function hashKv(context: Context): Promise<void> {
	const { out, flags } = context;
	const revision = longFromBigint(flags.integer('rev'));
	const { list, failure } = await queryEach(context, 'hash', (member) => member.call(MAINTENANCE.hashKv, { revision }));
	const rows = list.map(({ endpoint, response: { message } }) => [endpoint, String(message.hash ?? 0), String(message.hash_revision ?? 0)]);
	showList(context, {
		simple: () => out.lines(rows.map((row) => row.join(', '))),
		json: () => out.line(jsonOf(list, 'HashKV')),
		fields: (fields) => {
			for (const { endpoint, response } of list) {
				fields.header(response.message.header);
				fields.quoted('Endpoint', endpoint);
				fields.unquoted('Hash', response.message.hash ?? 0);
				fields.unquoted('HashRevision', response.message.hash_revision ?? longFromNumber(0));
				out.line();
			}
		},
		table: () => out.write(tableOf(['endpoint', 'hash', 'hash_revision'], rows)),
	});
	if (failure !== null) {
		throw failure;
	}
}

/** Queries the endpoints in sequence. If one fails, prints a warning and continues with the next. */
async function queryEach<Response>(
	context: Context,
	what: string,
	query: (member: Session) => Promise<RpcResponse<Response>>,
): Promise<{ readonly list: readonly EndpointResult<Response>[]; readonly failure: Error | null }> {
	const list: EndpointResult<Response>[] = [];
	let failure: Error | null = null;
	for (const endpoint of await endpointsOf(context)) {
		try {
			list.push({ endpoint, response: await context.session.withMember(endpoint, query) });
		} catch (error) {
			failure = new Failure(EXIT.error, textOfError(error), { cause: error });
			context.warn(`Failed to get the ${what} of endpoint ${endpoint} (${failure.message})`);
		}
	}
	return { list, failure };
}

/** Like Go, serializes an empty list as null. */
function jsonOf(list: readonly EndpointResult<unknown>[], name: string): string {
	const members = list.map(({ endpoint, response }) => `{"Endpoint":${goString(endpoint)},"${name}":${toJson(response.type, response.message)}}`);
	return members.length === 0 ? 'null' : `[${members.join(',')}]`;
}

/** The `defrag` command: defragments members one at a time to return free space to the file system. */
export async function defrag(context: Context): Promise<void> {
	const { session, flags, out, warn } = context;
	const directory = flags.text('data-dir');
	if (directory !== '') {
		if (!existsSync(directory)) {
			throw new Failure(EXIT.error, `--data-dir=${directory}: no such directory`);
		}
		warn(`Warning: --data-dir=${directory}: nothing was changed; to shrink the store of a stopped member, use quorate etcdutl defrag`);
		return;
	}
	let failures = 0;
	for (const endpoint of await endpointsOf(context)) {
		const startedAt = performance.now();
		const took = (): string => showGoDuration(performance.now() - startedAt);
		try {
			await session.withMember(endpoint, (member) => member.call(MAINTENANCE.defragment, {}));
			out.line(`Finished defragmenting etcd member[${endpoint}]. took ${took()}`);
			out.flush();
		} catch (error) {
			failures++;
			warn(`Failed to defragment etcd member[${endpoint}]. took ${took()}. (${textOfError(error)})`);
		}
	}
	if (failures > 0) {
		throw new Failure(EXIT.error, '');
	}
}

/** Returns --endpoints or, with --cluster, the client URLs that the members advertise. */
async function endpointsOf({ flags, session }: Context): Promise<readonly string[]> {
	if (!flags.isOn('cluster')) {
		return session.endpoints();
	}
	const { message } = await session.call(CLUSTER.list, { linearizable: true });
	return (message.members ?? []).flatMap(({ clientURLs }) => clientURLs ?? []);
}
