/** Saves, restores and imports snapshots, and dumps a member's content, for tests that move a store between etcd and quorate. */
import assert from 'node:assert/strict';
import { mustEtcdctl } from '../clients/etcdctl.ts';
import { LeaseClient } from '../clients/lease-client.ts';
import { type Member, quorateCommand } from '../members/member.ts';
import { type RunResult, run } from '../processes/run.ts';

export interface SnapshotStatus {
	readonly hash: string;
	readonly revision: number;
	readonly totalKeys: number;
}

const IMPORT_WITHIN_MS = 3_600_000;
/** Selects all keys when it is used as both key and range end. */
const EVERYTHING = Buffer.of(0);

export async function saveSnapshot(member: Member, file: string): Promise<void> {
	await mustEtcdctl([member.clientUrl], ['snapshot', 'save', file, '--command-timeout', '1h']);
}

/** etcdctl 3.4 first verifies the file's pages with bbolt's consistency check. */
export async function snapshotStatus(file: string): Promise<SnapshotStatus> {
	const { code, stdout, stderr } = await run('etcdctl', ['snapshot', 'status', file], { env: { ETCDCTL_API: '3' }, withinMs: IMPORT_WITHIN_MS });
	assert.equal(code, 0, stderr);
	const [hash = '', revision, totalKeys] = stdout.trim().split(', ');
	return { hash, revision: Number(revision), totalKeys: Number(totalKeys) };
}

/** Restores the data directory of a single member named m1. The peer URL that the member is later started with has no effect. */
export async function restoreSnapshot(file: string, dataDir: string): Promise<void> {
	const args = ['snapshot', 'restore', file, '--data-dir', dataDir, '--name', 'm1', '--initial-cluster', 'm1=http://localhost:2380'];
	const { code, stderr } = await run('etcdctl', args, { env: { ETCDCTL_API: '3' }, withinMs: IMPORT_WITHIN_MS });
	assert.equal(code, 0, stderr);
}

export function runImport(args: readonly string[]): Promise<RunResult> {
	const { command, args: commandArgs } = quorateCommand(['import', ...args]);
	return run(command, commandArgs, { withinMs: IMPORT_WITHIN_MS });
}

/** Keeps the revision and the history, so that they can be compared. Returns the command's standard output. */
export async function importSnapshot(file: string, dataDir: string, more: readonly string[] = []): Promise<string> {
	const { code, stdout, stderr } = await runImport([file, '--data-dir', dataDir, '--name', 'm1', '--bump-revision=0', ...more]);
	assert.equal(code, 0, stderr);
	return stdout;
}

/** Returns all keys with their metadata and the store's hash at each given revision, and all leases with their keys. */
export async function contentOf({ client, clientUrl }: Member, revisions: readonly number[]): Promise<unknown> {
	const at: unknown[] = [];
	for (const revision of revisions) {
		// Use a raw txn, because its response also includes each key's lease.
		const range = { request_range: { key: EVERYTHING, range_end: EVERYTHING, revision } };
		const { responses } = await client.txn({ success: [range] } as never);
		const kvs = responses?.[0]?.response_range?.kvs ?? [];
		assert.ok(kvs.length > 0, `no keys at revision ${revision}`);
		const { hash, compactRevision } = await client.hashKv(revision);
		at.push({ revision, kvs, hash, compactRevision });
	}
	const leaseClient = new LeaseClient(clientUrl);
	const leases: unknown[] = [];
	for (const id of (await leaseClient.leases()).toSorted()) {
		const { granted, keys } = await leaseClient.timeToLive(id, true);
		leases.push({ id, granted, keys });
	}
	leaseClient.close();
	const { revision } = await client.status();
	return { revision, at, leases };
}
