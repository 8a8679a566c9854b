/** A real etcd cluster and a new quorate cluster for the tests of `quorate migrate`, by default with TLS, client certificates and auth. */
import assert from 'node:assert/strict';
import { makeTempDirectory } from '../cleanup.ts';
import { EtcdCaller, type Login } from '../clients/etcd-caller.ts';
import { ctlCommand } from '../clients/quorate-ctl.ts';
import { eventually } from '../eventually.ts';
import { clusterSpec, etcdSpec, formatInitialCluster, Member, makeAddresses, withFreshPorts } from '../members/member.ts';
import { endMembers, securityFlags, toHttps } from '../members/secure-members.ts';
import { Relay } from '../network/relay.ts';
import { TestPki } from '../network/test-pki.ts';
import { type RunResult, run } from '../processes/run.ts';
import { buildEtcd, DEBIAN } from './etcd-from-go.ts';

export const ROOT: Login = { name: 'root', password: 'root-secret-7f3a' };
/** May read and write the keys under /app/. */
export const APP: Login = { name: 'app', password: 'app-secret' };

export interface PairOptions {
	/** Defaults to Debian's etcd. */
	readonly version?: string;
	/** The number of members on each side. Defaults to 3. */
	readonly count?: number;
	/** Defaults to true. */
	readonly isSecure?: boolean;
	/** If true, quorate reaches etcd through `relays`. */
	readonly hasRelays?: boolean;
	/** If false, only etcd is started. */
	readonly hasQuorate?: boolean;
	readonly etcdFlags?: Readonly<Record<string, string>>;
	readonly flags?: Readonly<Record<string, string>>;
}

export class MigrationPair {
	etcd: readonly Member[] = [];
	quorate: readonly Member[] = [];
	relays: readonly Relay[] = [];
	/** Null without TLS. */
	pki: TestPki | null = null;
	/** A client certificate whose name is no user's. */
	files = { cert: '', key: '' };
	readonly #callers: EtcdCaller[] = [];

	/** With `login` null, the caller is identified by its certificate: by default one that names no user. */
	caller(member: Member, login: Login | null = ROOT, files = this.files): EtcdCaller {
		const caller = new EtcdCaller(member.clientUrl, this.pki?.clientTls(files) ?? null, this.pki === null ? null : login);
		this.#callers.push(caller);
		return caller;
	}

	/** The flags of `quorate migrate start`. */
	get sourceFlags(): readonly string[] {
		const urls =
			this.relays.length === 0 ? this.etcd.map(({ clientUrl }) => clientUrl) : this.relays.map(({ url }) => (this.pki === null ? url : toHttps(url)));
		return [`--source=${urls.join(',')}`, ...this.#accessFlags('source-'), ...(this.pki === null ? [] : ['--allow-auth-bypass'])];
	}

	/** The command line of `quorate migrate`, for the members that are running. */
	command(args: readonly string[]) {
		const urls = this.quorate.filter(({ isAwake }) => isAwake).map(({ clientUrl }) => clientUrl);
		return ctlCommand([`--endpoints=${urls.join(',')}`, ...this.#accessFlags(''), 'migrate', ...args]);
	}

	migrate(...args: readonly string[]): Promise<RunResult> {
		const { command, args: all } = this.command(args);
		return run(command, all, { withinMs: 600_000 });
	}

	/** Asserts that the command succeeds, and returns its output. */
	async must(...args: readonly string[]): Promise<string> {
		const { code, stdout, stderr } = await this.migrate(...args);
		assert.equal(code, 0, `migrate ${args[0]}: ${stdout}${stderr}`);
		return stdout;
	}

	start(): Promise<string> {
		return this.must('start', ...this.sourceFlags);
	}

	/** Polls the Status RPC until `accept` returns true. */
	async awaitStatus(what: string, accept: (status) => boolean, withinMs = 60_000) {
		const callers = this.quorate.map((member) => this.caller(member));
		const poll = async () => {
			const caller = callers[this.quorate.findIndex(({ isAwake }) => isAwake)];
			const status = await caller.call('Migration/Status', { local: true }).catch(() => null);
			return status !== null && accept(status) ? status : null;
		};
		return eventually(poll, { what, withinMs });
	}

	/** Returns the leader of `etcd` or `quorate`. */
	leaderOf(members: readonly Member[]): Promise<Member> {
		const callers = members.map((member) => this.caller(member));
		const find = async () => {
			const states = await Promise.all(callers.map((caller, i) => (members[i].isAwake ? caller.call('Maintenance/Status').catch(() => null) : null)));
			return members[states.findIndex((state) => state !== null && state.leader === state.header.member_id)] ?? null;
		};
		return eventually(find, { what: 'a leader', withinMs: 30_000 });
	}

	async end(): Promise<void> {
		for (const part of [...this.#callers, ...this.relays]) {
			part.close();
		}
		await endMembers([...this.etcd, ...this.quorate].map((member) => ({ member })));
	}

	#accessFlags(prefix: string): readonly string[] {
		const flags = { cacert: this.pki?.ca, cert: this.files.cert, key: this.files.key, user: `${ROOT.name}:${ROOT.password}` };
		return this.pki === null ? [] : Object.entries(flags).map(([name, value]) => `--${prefix}${name}=${value}`);
	}
}

/** If `work` fails, prints the end of the quorate members' logs. */
export async function withPair(options: PairOptions, work: (pair: MigrationPair) => Promise<void>): Promise<void> {
	const pair = await startPair(options);
	try {
		await work(pair);
	} catch (error) {
		console.error(pair.quorate.map((member) => `--- ${member.name}\n${member.tail(25)}`).join('\n'));
		throw error;
	} finally {
		await pair.end();
	}
}

export async function startPair({
	version = DEBIAN,
	count = 3,
	isSecure = true,
	hasRelays = false,
	hasQuorate = true,
	etcdFlags = {},
	flags = {},
}: PairOptions): Promise<MigrationPair> {
	const command = await buildEtcd(version);
	const pair = new MigrationPair();
	pair.pki = isSecure ? await TestPki.make() : null;
	pair.files = (await pair.pki?.issue('client')) ?? pair.files;
	const security = pair.pki === null ? {} : securityFlags(await pair.pki.issue('member'), pair.pki.ca);
	const startSide = (prefix: string, specOf): Promise<Member[]> =>
		withFreshPorts(async () => {
			const names = Array.from({ length: count }, (_, i) => `${prefix}${i + 1}`);
			const plaintext = await makeAddresses(names, makeTempDirectory('migration'));
			const all = isSecure ? plaintext.map((each) => ({ ...each, clientUrl: toHttps(each.clientUrl), peerUrl: toHttps(each.peerUrl) })) : plaintext;
			const members = all.map((each) => new Member(specOf(each, formatInitialCluster(all)), each));
			await Promise.all(members.map((member) => member.start())).catch(async (error) => {
				await endMembers(members.map((member) => ({ member })));
				throw error;
			});
			return members;
		});
	try {
		pair.etcd = await startSide('e', (addresses, initialCluster) => {
			const spec = etcdSpec(addresses, { flags: { ...security, 'bcrypt-cost': '4', ...etcdFlags } }, initialCluster);
			const args = spec.args.filter((arg) => !arg.startsWith('--enable-v2') || 'enable-v2' in etcdFlags);
			return { ...spec, command, args, isReady: (line) => /serving (insecure )?client (requests|traffic)/.test(line) };
		});
		if (hasQuorate) {
			pair.quorate = await startSide('q', (addresses, initialCluster) =>
				clusterSpec(addresses, { flags: { ...security, ...flags } }, initialCluster),
			);
		}
		pair.relays = hasRelays ? await Promise.all(pair.etcd.map(({ clientUrl }) => Relay.open(clientUrl))) : [];
		if (isSecure) {
			await enableAuth(pair.caller(pair.etcd[0], null));
		}
		return pair;
	} catch (error) {
		await pair.end();
		throw error;
	}
}

async function enableAuth(etcd: EtcdCaller): Promise<void> {
	for (const { name, password } of [ROOT, APP]) {
		await etcd.call('Auth/RoleAdd', { name });
		await etcd.call('Auth/UserAdd', { name, password, options: {} });
		await etcd.call('Auth/UserGrantRole', { user: name, role: name });
	}
	await etcd.call('Auth/RoleGrantPermission', { name: APP.name, perm: { permType: 2, key: '/app/', range_end: '/app0' } });
	await etcd.call('Auth/AuthEnable');
}
