/** A cluster of quorate or of the reference version of etcd, with auth enabled, and a user who may read and write the prefix `app/`. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { eventually } from '../../support/eventually.ts';
import { startEtcdCluster } from '../../support/from-etcd/etcd-cluster.ts';
import { buildEtcd } from '../../support/from-etcd/etcd-from-go.ts';
import { startCluster } from '../../support/members/cluster.ts';
import type { Member, MemberOptions } from '../../support/members/member.ts';
import { Installations, type Release } from '../../support/members/releases.ts';

export type System = 'quorate' | 'etcd';
type Flags = Readonly<Record<string, string>>;

export const USER = 'app';
export const PASSWORD = 'password';

export function tokenFlags(kind: 'simple' | 'jwt', ttlSeconds: number): Flags {
	if (kind === 'simple') {
		return { 'auth-token-ttl': String(ttlSeconds) };
	}
	const key = join(makeTempDirectory('jwt'), 'key');
	writeFileSync(key, 'a'.repeat(64));
	return { 'auth-token': `jwt,sign-method=HS256,priv-key=${key},ttl=${ttlSeconds}s` };
}

/** With RELEASE, the members m1 to m4 run that release. */
export async function releaseOptions(): Promise<Pick<MemberOptions, 'wrap'>> {
	const release = (process.env['RELEASE'] ?? 'current') as Release;
	return { wrap: (await Installations.of({ m1: release, m2: release, m3: release, m4: release })).wrap };
}

export class SecuredCluster {
	readonly members: readonly Member[];
	readonly client: AuthClient;
	#token: string | null = null;
	#roles = 0;

	/** The cluster is removed when the test ends. */
	static async start(t: TestContext, system: System, count: number, more: Flags): Promise<SecuredCluster> {
		const flags = { 'bcrypt-cost': '4', 'election-timeout': '1000', ...more };
		const cluster = await (system === 'etcd'
			? startEtcdCluster(count, { command: await buildEtcd(), hasV2: false, flags })
			: startCluster(count, { flags, ...(await releaseOptions()) }));
		const secured = new SecuredCluster(cluster.members);
		t.after(() => {
			secured.client.close();
			return 'destroy' in cluster ? cluster.destroy() : cluster.end();
		});
		await secured.client.addOwner(USER, PASSWORD, 'app/');
		await secured.client.enable(PASSWORD);
		return secured;
	}

	private constructor(members: readonly Member[]) {
		this.members = members;
		this.client = new AuthClient(members[0].clientUrl);
	}

	get endpoints(): readonly string[] {
		return this.members.map(({ clientUrl }) => clientUrl);
	}

	async put(key: string, value: string): Promise<void> {
		await this.#callAsRoot('KV/Put', () => pb.PutRequest.encode({ key: Buffer.from(key), value: Buffer.from(value) }).finish());
	}

	async has(key: string): Promise<boolean> {
		const bytes = await this.#callAsRoot('KV/Range', () => pb.RangeRequest.encode({ key: Buffer.from(key) }).finish());
		return pb.RangeResponse.decode(bytes).kvs.length > 0;
	}

	/** Advances the auth revision without affecting any user. */
	async addUnrelatedRole(): Promise<void> {
		await this.#callAsRoot('Auth/RoleAdd', () => pb.AuthRoleAddRequest.encode({ name: `unrelated-${this.#roles++}` }).finish());
	}

	/** After any failure, logs in again and retries. */
	#callAsRoot(method: string, request: () => Uint8Array): Promise<Uint8Array> {
		const attempt = async (): Promise<Uint8Array> => {
			const token = this.#token ?? (await this.client.login('root', PASSWORD));
			const { status, message, bytes } = await this.client.call(`/etcdserverpb.${method}`, request(), token);
			this.#token = status === 0 ? token : null;
			assert.equal(status, 0, message);
			return bytes;
		};
		return eventually(attempt, { what: `${method} as root` });
	}
}
