/**
 * Client libraries log in with a password, and hold a watch and a lease while their token becomes invalid. They then start a second watch. Libraries
 * differ in what they recover, so etcd is the control: whatever a library keeps on etcd, it must keep on quorate.
 * CLIENTS selects the libraries, and RELEASE the last release of quorate.
 */
import assert from 'node:assert/strict';
import { before, type TestContext, test } from 'node:test';
import { type Program, SESSION_PROGRAMS } from '../../clients/soak/programs.ts';
import { Session } from '../../clients/soak/session.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { startProxy } from '../../support/members/proxies.ts';
import { PASSWORD, SecuredCluster, type System, tokenFlags, USER } from './secured-cluster.ts';

interface Scenario {
	readonly title: string;
	readonly token: 'simple' | 'jwt';
	readonly tokenSeconds?: number;
	/** The clients hold no lease, because its renewals would extend a simple token. */
	readonly isIdle?: true;
	/** The clients reach quorate through its proxy. They still reach etcd directly. */
	readonly hasProxy?: true;
	readonly fault: (cluster: SecuredCluster) => Promise<void>;
}

const CLIENTS = (process.env['CLIENTS'] ?? 'go-newest java python rust node quorate-client').split(' ');
const LEASE_SECONDS = Number(process.env['LEASE_SECONDS'] ?? 20);
const SHORT_TOKEN_SECONDS = 10;
const LONG_TOKEN_SECONDS = 3_600;
/** Tokens and leases can outlive their TTL by a polling interval and an election timeout. */
const EXPIRY_MARGIN_SECONDS = 3;
const POLL_MS = 500;
const WATCHED_BEFORE = 'app/watch-before';
const WATCHED_AFTER = 'app/watch-after';

const outlast = (seconds: number): Promise<void> => delay((seconds + EXPIRY_MARGIN_SECONDS) * 1_000);
const EXPIRY = { tokenSeconds: SHORT_TOKEN_SECONDS, fault: () => outlast(SHORT_TOKEN_SECONDS) };
const SCENARIOS: readonly Scenario[] = [
	{ title: 'a restart with simple tokens', token: 'simple', fault: restartAfter('SIGTERM') },
	{ title: 'a kill with simple tokens', token: 'simple', fault: restartAfter('SIGKILL') },
	{ title: 'a restart behind the proxy', token: 'simple', hasProxy: true, fault: restartAfter('SIGTERM') },
	{ title: 'a restart with JWTs', token: 'jwt', fault: restartAfter('SIGTERM') },
	{ title: 'the expiry of an idle simple token', token: 'simple', isIdle: true, ...EXPIRY },
	{ title: 'the expiry of a JWT', token: 'jwt', ...EXPIRY },
	{ title: 'a new role that outdates a JWT', token: 'jwt', fault: (cluster) => cluster.addUnrelatedRole() },
];

const programs = new Map<string, Program>();

before(async () => {
	for (const client of CLIENTS) {
		programs.set(client, await SESSION_PROGRAMS[client]());
	}
});

for (const scenario of SCENARIOS) {
	test(`client sessions: after ${scenario.title}, each library has the watches and leases that it has on etcd`, async (t) => {
		const etcd = await Trial.start(t, 'etcd', scenario);
		const quorate = await Trial.start(t, 'quorate', scenario);
		await Promise.all([etcd.run(), quorate.run()]);
		const expected = await etcd.kept();
		assert.ok(expected.length > 0, `the control kept nothing:\n${etcd.errors}`);
		const missing = async (): Promise<readonly string[]> => {
			const kept = await quorate.kept();
			return expected.filter((each) => !kept.includes(each));
		};
		await eventually(async () => (await missing()).length === 0, { what: 'the watches to resume', everyMs: POLL_MS }).catch(() => null);
		console.log(`figure: ${scenario.title}: etcd kept ${expected.join(', ')}; quorate kept ${(await quorate.kept()).join(', ')}`);
		const lost = await missing();
		assert.deepEqual(lost, [], `lost ${lost.join(', ')}:\n${quorate.errors}`);
	});
}

function restartAfter(signal: NodeJS.Signals): Scenario['fault'] {
	return async ({ members: [member] }) => {
		await member.kill(signal);
		await member.start();
	};
}

/** One scenario on one system. */
class Trial {
	readonly #scenario: Scenario;
	readonly #cluster: SecuredCluster;
	readonly #endpoints: readonly string[];
	readonly #sessions = new Map<string, Session>();
	/** The value that is written to the watched keys. */
	#phase: 'before' | 'after' = 'before';

	static async start(t: TestContext, system: System, scenario: Scenario): Promise<Trial> {
		const cluster = await SecuredCluster.start(t, system, 1, tokenFlags(scenario.token, scenario.tokenSeconds ?? LONG_TOKEN_SECONDS));
		const proxy = scenario.hasProxy && system === 'quorate' ? await startProxy({ endpoints: cluster.endpoints }) : null;
		const trial = new Trial(scenario, cluster, proxy === null ? cluster.endpoints : [proxy.clientUrl]);
		t.after(() => Promise.all([proxy?.kill(), ...[...trial.#sessions.values()].map((session) => session.close())]));
		return trial;
	}

	private constructor(scenario: Scenario, cluster: SecuredCluster, endpoints: readonly string[]) {
		this.#scenario = scenario;
		this.#cluster = cluster;
		this.#endpoints = endpoints;
	}

	get errors(): string {
		return [...this.#sessions].flatMap(([client, { errors }]) => [...new Set(errors)].map((error) => `${client}: ${error}`)).join('\n');
	}

	/** Returns once a lease that was not renewed after the fault has expired. */
	async run(): Promise<void> {
		await Promise.all(CLIENTS.map((client) => this.#open(client))).catch((cause: unknown) => {
			throw new Error(`a client failed before the fault:\n${this.errors}`, { cause });
		});
		await this.#scenario.fault(this.#cluster);
		this.#phase = 'after';
		await outlast(LEASE_SECONDS / 2);
		for (const session of this.#sessions.values()) {
			// A library may block for good here. It then lacks this watch.
			session.execute('watch', WATCHED_AFTER).catch(() => null);
		}
		await outlast(LEASE_SECONDS / 4);
		await this.kept();
		await outlast(LEASE_SECONDS / 4);
	}

	/** Writes the watched keys, and lists the leases that exist and the watches that have delivered a write of this phase. */
	async kept(): Promise<readonly string[]> {
		await this.#cluster.put(WATCHED_BEFORE, this.#phase);
		await this.#cluster.put(WATCHED_AFTER, this.#phase);
		const kept: string[] = [];
		for (const [client, session] of this.#sessions) {
			const found = {
				watch: session.latestValue(WATCHED_BEFORE) === this.#phase,
				'new watch': session.latestValue(WATCHED_AFTER) === this.#phase,
				lease: await this.#cluster.has(`app/lease-${client}`),
			};
			kept.push(...Object.entries(found).flatMap(([what, isKept]) => (isKept ? [`${client} ${what}`] : [])));
		}
		return kept;
	}

	async #open(client: string): Promise<void> {
		const session = new Session(programs.get(client), { endpoints: this.#endpoints, credentials: [USER, PASSWORD] });
		this.#sessions.set(client, session);
		await session.execute('watch', WATCHED_BEFORE);
		if (!this.#scenario.isIdle) {
			await session.execute('lease', `app/lease-${client}`, LEASE_SECONDS);
			// Rust's etcd-client 0.18 sends no token with lease requests, so neither system grants it a lease.
			const isSettled = () => session.errors.length > 0 || this.#cluster.has(`app/lease-${client}`);
			await eventually(isSettled, { what: `the lease of ${client}`, everyMs: POLL_MS });
		}
		await eventually(async () => (await this.kept()).includes(`${client} watch`), { what: `the first event of ${client}`, everyMs: POLL_MS });
	}
}
