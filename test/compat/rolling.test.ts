/**
 * Rolling upgrade and downgrade between an earlier release (RELEASE) and this build, under load. Each version leads and sends snapshots to the
 * other. ROUNDS is the number of cycles, PUTS the number of puts between two steps, and PLACEMENTS the placements to test.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROTOCOL_VERSION } from '../../src/base/version.ts';
import { fetchMetrics, figure } from '../support/clients/metrics-text.ts';
import { quorateCtl } from '../support/clients/quorate-ctl.ts';
import { eventually } from '../support/eventually.ts';
import { PutWorkload } from '../support/loads/put-workload.ts';
import { type Cluster, withCluster } from '../support/members/cluster.ts';
import { lastEntryOf, untilLogCompacted } from '../support/members/log-start.ts';
import type { Member } from '../support/members/member.ts';
import { Installations, makeLeader, type Release } from '../support/members/releases.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const PUTS = Number(process.env['PUTS'] ?? 20);
/** An empty entry uses the default placement of the tests. */
const PLACEMENTS = (process.env['PLACEMENTS'] ?? '').split(',');
const OLD = (process.env['RELEASE'] ?? '97e76144') as Release;
const OLD_PROTOCOL = { '97e76144': 2, c930bd53: 5, '2b6cf482': 5, '01220145': 5, '6b736ae3': 5, '052b9a85': 5, '54ff9dc3': 5, '70a90c39': 5 }[OLD];
const FLAGS = { 'snapshot-count': '100', 'snapshot-catchup-entries': '100', 'corrupt-check-time': '2s' };

class Roll {
	snapshots = 0;
	readonly #cluster: Cluster;
	readonly #installations: Installations;
	readonly #workload: PutWorkload;
	#limit = 0;

	constructor(cluster: Cluster, installations: Installations, workload: PutWorkload) {
		this.#cluster = cluster;
		this.#installations = installations;
		this.#workload = workload;
	}

	async switchTo(member: Member, release: Release): Promise<void> {
		await this.#installations.switchTo(member, release);
		await this.#workload.progress(PUTS);
	}

	/** Makes `receiver` miss more than the log of `sender` retains. Retries if an election in between changes the sender. */
	async sendSnapshot(sender: Member, receiver: Member): Promise<void> {
		const sent = (): number => sender.lines.filter((line) => line.includes('"sent a snapshot"')).length;
		const received = (): number => receiver.lines.filter((line) => line.includes('"installing a snapshot"')).length;
		const attempt = async (): Promise<boolean> => {
			await makeLeader(this.#cluster, sender);
			const before = { sent: sent(), received: received() };
			assert.ok(receiver.isRunning, `${receiver.name} exited unexpectedly`);
			await receiver.kill();
			await untilLogCompacted(sender, (await lastEntryOf(sender)) + 1, () => this.#workload.progress(PUTS));
			await receiver.start();
			await this.#workload.progress(PUTS);
			return sent() > before.sent && received() > before.received;
		};
		assert.ok((await attempt()) || (await attempt()) || (await attempt()), `${sender.name} did not send a snapshot to ${receiver.name}`);
		this.snapshots += 1;
	}

	/** Asserts that a tenant change succeeds on the first attempt, and that the cluster version reaches `version`. */
	async assertVersion(member: Member, version: number): Promise<void> {
		this.#limit += 1;
		const { code, stderr } = await quorateCtl(member.clientUrl, ['tenant', 'set', 'a', '--prefix', '/a/', '--max-keys', String(this.#limit)]);
		assert.equal(code, 0, stderr);
		const isReached = async (): Promise<boolean> => figure(await fetchMetrics(member.clientUrl), 'quorate_cluster_protocol_version') === version;
		await eventually(isReached, { what: `${member.name} to report cluster version ${version}`, everyMs: 300 });
	}

	async assertTenants(): Promise<void> {
		for (const member of this.#cluster.members) {
			assert.match((await quorateCtl(member.clientUrl, ['tenant', 'list'])).stdout, new RegExp(`^a +/a/ +all +- +${this.#limit} `, 'm'));
		}
	}
}

async function rollForwardAndBack(roll: Roll, [m1, m2, m3]: readonly Member[]): Promise<void> {
	assert.ok(m1 !== undefined && m2 !== undefined && m3 !== undefined, 'three members');
	await roll.switchTo(m1, 'current');
	await roll.assertVersion(m1, OLD_PROTOCOL);
	await roll.sendSnapshot(m2, m1);
	await roll.assertVersion(m1, OLD_PROTOCOL);
	await roll.sendSnapshot(m1, m3);
	await roll.switchTo(m2, 'current');
	await roll.switchTo(m3, 'current');
	await roll.assertVersion(m3, PROTOCOL_VERSION);
	await roll.switchTo(m1, OLD);
	await roll.assertVersion(m2, OLD_PROTOCOL);
	await roll.switchTo(m2, OLD);
	await roll.switchTo(m3, OLD);
}

/** Maintenance.Hash covers members, users and alarms in addition to the keys. */
async function assertEqualFullHashes({ members }: Cluster): Promise<void> {
	const hashOf = async ({ clientUrl }: Member): Promise<unknown> => {
		const response = await fetch(`${clientUrl}/v3/maintenance/hash`, { method: 'POST', body: '{}' });
		const { hash } = (await response.json()) as { readonly hash?: number };
		assert.ok(hash !== undefined, 'the response has no hash');
		return hash;
	};
	await eventually(async () => new Set(await Promise.all(members.map(hashOf))).size === 1, { what: 'equal hashes of all trees', everyMs: 200 });
}

for (const placement of PLACEMENTS) {
	test(`compat: rolling: forward from ${OLD} and back under load, nothing is lost and no member exits ${placement}`.trim(), async () => {
		const installations = await Installations.of({ m1: OLD, m2: OLD, m3: OLD });
		await withCluster(3, { flags: { ...FLAGS, ...(placement === '' ? {} : { placement }) }, wrap: installations.wrap }, async (cluster) => {
			const { members } = cluster;
			const workload = new PutWorkload({ endpoints: members.map(({ clientUrl }) => clientUrl), writers: 8, valueBytes: 64, isPaced: true });
			const roll = new Roll(cluster, installations, workload);
			workload.start();
			for (let round = 0; round < ROUNDS; round++) {
				await rollForwardAndBack(roll, [...members.slice(round % 3), ...members.slice(0, round % 3)]);
			}
			// Upgrade one member, so that the stores are compared across the two releases.
			await roll.switchTo(await cluster.follower(), 'current');
			await workload.stop();
			await cluster.assertEqualStores();
			await assertEqualFullHashes(cluster);
			await roll.assertTenants();
			for (const member of members) {
				assert.deepEqual(await workload.missingAt(member.client), [], `acknowledged puts missing on ${member.name}`);
				assert.deepEqual(await member.client.errors(), [], `alarms at ${member.name}`);
				assert.deepEqual(
					member.lines.filter((line) => /"level":"fatal"|applied as nothing|applied as a no-op|alarm raised/.test(line)),
					[],
				);
			}
			console.log(`figure: ${placement} ${ROUNDS} rolls forward and back, ${roll.snapshots} snapshots, ${workload.acknowledged} acknowledged puts`);
		});
	});
}
