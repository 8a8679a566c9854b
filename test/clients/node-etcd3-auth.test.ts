/** The watchers of the npm package etcd3 when its token becomes invalid. The library logs in again only after a unary call has failed. */
// Tier: extended
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Etcd3 } from 'etcd3';
import { AuthClient } from '../support/clients/auth-client.ts';
import { delay, eventually } from '../support/eventually.ts';
import { startMember } from '../support/members/member.ts';
import { startProxy } from '../support/members/proxies.ts';

const KEYS = ['a', 'b'];
const TOKEN_SECONDS = 2;

async function connect(t: TestContext, target: string, tokenSeconds: number) {
	const member = await startMember({ flags: { 'bcrypt-cost': '4', 'auth-token-ttl': String(tokenSeconds) } });
	const admin = new AuthClient(member.clientUrl);
	await admin.enable('secret');
	admin.close();
	const proxy = target === 'the proxy' ? await startProxy({ endpoints: [member.clientUrl] }) : null;
	const client = new Etcd3({ hosts: (proxy ?? member).clientUrl, auth: { username: 'root', password: 'secret' } });
	t.after(() => {
		client.close();
		return Promise.all([proxy?.kill(), member.kill()]);
	});
	await client.get('a');
	return { member, client };
}

class Watchers {
	readonly #client: Etcd3;
	readonly #values = new Map<string, string>();
	readonly #errors: string[] = [];
	#isRefused = false;

	constructor(t: TestContext, client: Etcd3) {
		this.#client = client;
		for (const key of KEYS) {
			const watcher = client.watch().key(key).watcher();
			watcher.on('put', ({ value }) => this.#values.set(key, String(value)));
			watcher.on('error', ({ message }) => this.#errors.push(message));
			watcher.on('disconnected', ({ message }) => {
				this.#isRefused ||= message.includes('invalid auth token');
			});
			t.after(() => void watcher.cancel().catch(() => null));
		}
	}

	async surviveRefusal(): Promise<void> {
		await eventually(() => this.#isRefused || this.#errors.length > 0, { what: 'the refusal of the old token' });
		assert.deepEqual(this.#errors, []);
	}

	async receive(value: string): Promise<void> {
		const isDelivered = async (): Promise<boolean> => {
			await Promise.all(KEYS.map((key) => this.#client.put(key).value(value)));
			return KEYS.every((key) => this.#values.get(key) === value);
		};
		await eventually(isDelivered, { what: `both watchers to receive "${value}"`, everyMs: 100 });
	}
}

for (const target of ['a member', 'the proxy']) {
	test(`clients: etcd3: watchers at ${target} resume after a restart`, async (t) => {
		const { member, client } = await connect(t, target, 300);
		const watchers = new Watchers(t, client);
		await watchers.receive('before');
		await member.stop();
		await member.start();
		await watchers.surviveRefusal();
		await watchers.receive('after');
	});

	test(`clients: etcd3: watchers at ${target} start although the token has expired`, async (t) => {
		const { client } = await connect(t, target, TOKEN_SECONDS);
		// Polling would extend the token.
		await delay(2 * TOKEN_SECONDS * 1_000);
		const watchers = new Watchers(t, client);
		await watchers.surviveRefusal();
		await watchers.receive('after');
	});
}
