/** Protects a server that the benchmark has not started: the keys get a new prefix and are deleted afterward, and the store stays below its quota. */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { KvClient } from '../../test/support/clients/kv-client.ts';

export interface TargetOptions {
	/** As host:port. */
	readonly endpoints: readonly string[];
	/** The most that the benchmark writes before it can be stopped: its keys, and the requests in flight. */
	readonly burstBytes: number;
}

interface Store {
	readonly client: KvClient;
	readonly quotaBytes: number;
}

const QUOTA_SHARE = 0.5;
/** etcd's default. It is assumed for a server that reports no quota. */
const QUOTA_BYTES_DEFAULT = 2 * 2 ** 30;
const POLL_MS = 100;
const TIMEOUT_MS = 60_000;
/** Puts that were in flight when the load ended can still create keys, so the deletion is repeated. */
const DELETION_PAUSE_MS = 1_000;
const DELETIONS_MAX = 10;

/** `work` must stop writing as soon as `stop` is aborted. */
export async function withRunningTarget(options: TargetOptions, work: (prefix: string, stop: AbortSignal) => Promise<void>): Promise<void> {
	const stores = await Promise.all(options.endpoints.map((endpoint) => openStore(`http://${endpoint}`)));
	try {
		await requireSpace(stores, options.burstBytes);
		const prefix = `bench-${randomBytes(6).toString('hex')}/`;
		console.error(`Warning: this puts a full load on the target, under the new prefix ${prefix}. For a production cluster, use quorate trial.`);
		await runGuarded(stores, options.burstBytes, (stop) => work(prefix, stop)).finally(() => deleteKeys((stores[0] as Store).client, prefix));
	} finally {
		for (const { client } of stores) {
			client.close();
		}
	}
}

async function runGuarded(stores: readonly Store[], burstBytes: number, work: (stop: AbortSignal) => Promise<void>): Promise<void> {
	const stop = new AbortController();
	for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
		// The harness would exit at once, and leave the keys.
		process.removeAllListeners(signal).on(signal, () => stop.abort(new Error(`interrupted by ${signal}`)));
	}
	const poll = async (): Promise<void> => {
		while (!stop.signal.aborted) {
			await requireSpace(stores, burstBytes);
			await pause(POLL_MS);
		}
	};
	poll().catch((error: unknown) => stop.abort(error));
	try {
		await work(stop.signal);
	} catch (error) {
		throw stop.signal.reason ?? error;
	} finally {
		stop.abort();
	}
}

/** Before etcd 3.6, only the metrics have the quota. */
async function openStore(url: string): Promise<Store> {
	const page = await fetch(`${url}/metrics`, { signal: AbortSignal.timeout(TIMEOUT_MS) }).then(
		(response) => response.text(),
		() => '',
	);
	const reported = Number(/^etcd_server_quota_backend_bytes (\S+)$/m.exec(page)?.[1]);
	return { client: new KvClient(url), quotaBytes: reported > 0 ? reported : QUOTA_BYTES_DEFAULT };
}

async function requireSpace(stores: readonly Store[], burstBytes: number): Promise<void> {
	for (const { client, quotaBytes } of stores) {
		const { dbSizeInUse, dbSizeQuota } = await client.sizes();
		const quota = dbSizeQuota > 0 ? dbSizeQuota : quotaBytes;
		if (dbSizeInUse + burstBytes > QUOTA_SHARE * quota) {
			const [used, burst, all] = [dbSizeInUse, burstBytes, quota].map((bytes) => Math.round(bytes / 1e6));
			throw new Error(`--target: ${client.endpoint} uses ${used} MB, and ${burst} MB more would exceed half of its quota of ${all} MB`);
		}
	}
}

async function deleteKeys(client: KvClient, prefix: string): Promise<void> {
	const rangeEnd = `${prefix.slice(0, -1)}0`;
	for (let i = 0; i < DELETIONS_MAX; i++) {
		await client.delete(prefix, { rangeEnd, deadlineMs: TIMEOUT_MS });
		await pause(DELETION_PAUSE_MS);
		if ((await client.range(prefix, { rangeEnd, limit: 1 })).count === 0) {
			console.error(`Deleted the keys under ${prefix}. Their history takes space until the target's next compaction.`);
			return;
		}
	}
	throw new Error(`--target: keys remain: run etcdctl del --prefix ${prefix}`);
}
