/** Fills etcd with many keys, and then removes them all at once: by a deletion, or by the expiry of leases. */
import type { EtcdCaller } from '../../support/clients/etcd-caller.ts';
import { eventually } from '../../support/eventually.ts';

export const DELETED_KEYS = Number(process.env['KEYS'] ?? 50_000);
/** One lease has this many keys. Each of the other leases has one. */
const LEASED_KEYS = DELETED_KEYS / 5;
const LEASES = DELETED_KEYS / 50;
const LEASE_SECONDS = 5;
const TXN_PUTS = 125;
const TXNS_IN_FLIGHT = 4;

/** The keys have 84 bytes, like those of Kubernetes. `between` runs before each batch of transactions. */
export async function fill(etcd: EtcdCaller, prefix: string, count: number, lease = '0', between = async () => {}): Promise<void> {
	const txn = (first: number) => {
		const keys = Array.from({ length: Math.min(TXN_PUTS, count - first) }, (_, i) => prefix + String(first + i).padStart(84 - prefix.length, '0'));
		return etcd.call('KV/Txn', { success: keys.map((key) => ({ request_put: { key, value: 'v', lease } })) });
	};
	for (let first = 0; first < count; first += TXN_PUTS * TXNS_IN_FLIGHT) {
		await between();
		await Promise.all(Array.from({ length: TXNS_IN_FLIGHT }, (_, i) => txn(first + i * TXN_PUTS)));
	}
}

export function rangeOf(prefix: string) {
	return { key: prefix, range_end: `${prefix.slice(0, -1)}0` };
}

/**
 * Grants the leases on `etcd`, lets them expire, and watches that on `watcher`. Returns the leases whose key was deleted before the TTL had passed
 * since the last grant or renewal was sent.
 */
export async function expireLeases(etcd: EtcdCaller, watcher: EtcdCaller): Promise<readonly string[]> {
	const deadlines = new Map<string, number>();
	const early: string[] = [];
	const start_revision = (await etcd.put('/expiry', '')) + 1;
	const watch = await watcher.watch({ ...rangeOf('/leases/'), start_revision, filters: [0] }, ({ events }) => {
		for (const { kv } of events) {
			early.push(...(performance.now() < deadlines.get(kv.key) ? [kv.key] : []));
			deadlines.delete(kv.key);
		}
	});
	const grant = async () => {
		const deadline = performance.now() + LEASE_SECONDS * 1_000;
		const { ID } = await etcd.call('Lease/LeaseGrant', { TTL: LEASE_SECONDS });
		deadlines.set(`/leases/${ID}`, deadline);
		await etcd.put(`/leases/${ID}`, '', ID);
		return ID;
	};
	const ID = await grant();
	const renew = async () => {
		deadlines.set(`/leases/${ID}`, performance.now() + LEASE_SECONDS * 1_000);
		await etcd.call('Lease/LeaseKeepAlive', { ID });
	};
	await fill(etcd, '/leased/', LEASED_KEYS, ID, renew);
	for (let count = 0; count < LEASES; count += 100) {
		await Promise.all([renew(), ...Array.from({ length: 100 }, grant)]);
	}
	await eventually(() => deadlines.size === 0, { what: 'all leases to expire', withinMs: 120_000 });
	watch.close();
	return early;
}
