/** The systems under test: three quorate members, of which one may be down, and one etcd. Each run starts them fresh and removes them afterwards. */
import assert from 'node:assert/strict';
import { removeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { type Cluster, startCluster } from '../../support/members/cluster.ts';
import { type Member, startEtcd } from '../../support/members/member.ts';
import { Caller } from './caller.ts';

const MEMBERS = 3;
/** Cheap password hashes, and tokens that outlive any run. */
const COMMON_FLAGS = { 'bcrypt-cost': '4', 'auth-token-ttl': '100000' };
/** Leaders change only after the few kills, so infrequent heartbeats suffice and save CPU time. */
const SLOW_HEARTBEATS = { 'heartbeat-interval': '300', 'election-timeout': '1500' };
/** The log is kept short, so that a member that was down for a while needs a snapshot. */
const QUORATE_FLAGS = { ...COMMON_FLAGS, ...SLOW_HEARTBEATS, 'snapshot-count': '20', 'snapshot-catchup-entries': '10' };

export class Subjects {
	readonly etcd: Caller;
	readonly #cluster: Cluster;
	readonly #etcdMember: Member;
	readonly #callers = new Map<Member, Caller>();
	#down: Member | null = null;
	/** Number of snapshots that restarted members have received. */
	snapshots = 0;
	kills = 0;

	constructor(cluster: Cluster, etcd: Member) {
		this.#cluster = cluster;
		this.#etcdMember = etcd;
		this.etcd = new Caller(etcd.clientUrl);
	}

	/** Returns the running member that `at` selects, once it has caught up with the cluster. */
	async member(at: number): Promise<Caller> {
		const awake = this.#cluster.awake;
		return this.#caughtUp(awake[at % awake.length] as Member);
	}

	async all(): Promise<readonly Caller[]> {
		return Promise.all(this.#cluster.awake.map((member) => this.#caughtUp(member)));
	}

	/** Kills a member with SIGKILL, unless one is already down. */
	async kill(at: number): Promise<void> {
		if (this.#down !== null) {
			return;
		}
		const member = this.#cluster.members[at % MEMBERS] as Member;
		this.#callers.get(member)?.close();
		this.#callers.delete(member);
		await member.kill('SIGKILL');
		this.#down = member;
		this.kills++;
		await this.all();
	}

	/** Restarts the killed member. Returns false if no member is down. */
	async rejoin(): Promise<boolean> {
		const member = this.#down;
		if (member === null) {
			return false;
		}
		const before = snapshotsReceived(member);
		await member.start();
		this.#down = null;
		await this.all();
		this.snapshots += snapshotsReceived(member) - before;
		return true;
	}

	async close(): Promise<void> {
		for (const caller of [this.etcd, ...this.#callers.values()]) {
			caller.close();
		}
		this.#etcdMember.client.close();
		await this.#etcdMember.kill();
		removeTempDirectory(this.#etcdMember.dataDir);
		await this.#cluster.destroy();
	}

	async #caughtUp(member: Member): Promise<Caller> {
		const caller = this.#callers.get(member) ?? new Caller(member.clientUrl);
		this.#callers.set(member, caller);
		await eventually(async () => (await caller.catchUp()) === 'ok', { what: `${member.name} to catch up` });
		return caller;
	}
}

function snapshotsReceived(member: Member): number {
	return member.lines.filter((line) => line.includes('"received a snapshot"')).length;
}

export async function withSubjects<T>(work: (subjects: Subjects) => Promise<T>): Promise<T> {
	const [cluster, etcd] = await Promise.all([startCluster(MEMBERS, { flags: QUORATE_FLAGS }), startEtcd({ flags: COMMON_FLAGS })]);
	assert.equal(cluster.members.length, MEMBERS);
	const subjects = new Subjects(cluster, etcd);
	try {
		return await work(subjects);
	} finally {
		await subjects.close();
	}
}
