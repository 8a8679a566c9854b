/** One member of quorate or etcd: its command line, and requests to its JSON gateway. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { request } from 'node:http';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { KvClient } from '../../test/support/clients/kv-client.ts';
import { buildEtcd } from '../../test/support/from-etcd/etcd-from-go.ts';
import type { TlsFiles } from '../../test/support/loads/driver.ts';
import { Server, toArguments } from './server.ts';

export const LAUNCHER = 'dist/src/cli/launcher.js';
export const WAIT_SECONDS_MAX = 7_200;
const THREAD_NAMES = join(import.meta.dirname, 'thread-names.cjs');
/** The only non-default setting, so that a long benchmark does not hit NOSPACE. */
const QUOTA_BYTES = 8 * 2 ** 30;

export interface MemberOptions {
	/** `etcd`, `etcd-3.4`, `quorate` (its default placement) or PLACEMENT[@CHECKOUT], followed by server flags, separated by spaces. */
	readonly system: string;
	readonly name: string;
	/** Holds the log, and by default the data directory. */
	readonly directory: string;
	readonly dataDirectory?: string;
	readonly host: string;
	readonly clientPort: number;
	readonly peerPort: number;
	/** The peer URL that other members use. */
	readonly peerUrl: string;
	/** The initial cluster. A member that is not among them joins them. */
	readonly founders: readonly Pick<MemberOptions, 'name' | 'peerUrl'>[];
	/** Mutual TLS for clients and peers. Only the load generator can then send requests. */
	readonly tlsFiles?: TlsFiles | null;
	readonly quotaBytes?: number;
	readonly flags?: readonly string[];
	readonly env?: Readonly<Record<string, string>>;
	/** The directories of the cgroups to run in. */
	readonly cgroups?: readonly string[];
}

/** The gateway sends 64-bit numbers as strings. */
export interface Status {
	readonly header: { readonly revision: string; readonly member_id: string };
	readonly dbSize: string;
	readonly dbSizeInUse: string;
	readonly raftTerm: string;
	readonly raftAppliedIndex: string;
}

export class Member extends Server {
	readonly options: MemberOptions;
	readonly name: string;
	/** The host:port of the client URL. */
	readonly endpoint: string;
	readonly url: string;
	#client: KvClient | null = null;

	constructor(options: MemberOptions) {
		super(join(options.directory, 'log'));
		this.options = options;
		this.name = options.name;
		this.endpoint = `${options.host}:${options.clientPort}`;
		this.url = `${options.tlsFiles ? 'https' : 'http'}://${this.endpoint}`;
	}

	/** A gRPC connection to the current process, for frequent polls. */
	get client(): KvClient {
		this.#client ??= new KvClient(this.url);
		return this.#client;
	}

	async launch(extraFlags: readonly string[] = this.options.flags ?? []): Promise<void> {
		const { system, name, directory, host, peerPort, peerUrl, founders, tlsFiles, cgroups = [] } = this.options;
		const [program = '', ...systemFlags] = system.split(' ').filter((arg) => arg !== '');
		const isFounder = founders.some((founder) => founder.name === name);
		const flags = toArguments({
			name,
			'data-dir': this.options.dataDirectory ?? join(directory, 'data'),
			'listen-client-urls': this.url,
			'advertise-client-urls': this.url,
			'listen-peer-urls': `${new URL(peerUrl).protocol}//${host}:${peerPort}`,
			'initial-advertise-peer-urls': peerUrl,
			'initial-cluster': (isFounder ? founders : [...founders, this.options]).map((each) => `${each.name}=${each.peerUrl}`).join(','),
			'initial-cluster-state': isFounder ? 'new' : 'existing',
			'quota-backend-bytes': this.options.quotaBytes ?? QUOTA_BYTES,
		});
		// The shell enters the cgroup before it becomes the server, so that all of the server's memory counts.
		const wrapper = cgroups.flatMap((cgroup) => ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(cgroup, 'cgroup.procs')]);
		const args = [...flags, ...(tlsFiles ? tlsFlags(tlsFiles) : []), ...extraFlags, ...systemFlags];
		this.spawn([...wrapper, ...(await programOf(program)), ...args], this.options.env);
	}

	/** Launches the member, and waits until it logs that it is ready. */
	async start(): Promise<void> {
		await this.launch();
		await this.untilLogged('ready to serve client requests', 10);
	}

	/** Keeps the data directory. */
	override stop(signal?: 'SIGTERM' | 'SIGKILL'): Promise<void> {
		this.#client?.close();
		this.#client = null;
		return super.stop(signal);
	}

	/** Does not use `fetch`, whose timeout is shorter than a large compaction. */
	async call<Response>(path: string, body: object = {}): Promise<Response> {
		const options = { method: 'POST', agent: false, signal: AbortSignal.timeout(WAIT_SECONDS_MAX * 1_000) };
		const [response] = await once(request(`${this.url}/v3/${path}`, options).end(JSON.stringify(body)), 'response');
		const message = await text(response);
		if (response.statusCode !== 200) {
			throw new Error(`${path} on ${this.options.system}: ${message}`);
		}
		return JSON.parse(message);
	}

	async put(): Promise<void> {
		await this.call('kv/put', { key: btoa('/probe'), value: btoa('probe') });
	}

	/** Compacts at the given revision, or else after a put at the current one. */
	async compact({ revision, physical }: { readonly revision?: number; readonly physical: boolean }): Promise<void> {
		if (revision === undefined) {
			await this.put();
		}
		await this.call('kv/compaction', { revision: revision ?? (await this.revision()), physical });
	}

	status(): Promise<Status> {
		return this.call('maintenance/status');
	}

	async revision(): Promise<number> {
		return Number((await this.status()).header.revision);
	}
}

async function programOf(name: string): Promise<readonly string[]> {
	if (name === 'etcd') {
		return [await buildEtcd()];
	}
	if (name === 'etcd-3.4') {
		const program = ['/usr/bin/etcd', '/usr/local/bin/etcd'].find((path) => existsSync(path));
		if (program === undefined) {
			throw new Error('etcd-3.4 needs an etcd server: apt-get install etcd-server');
		}
		return [program];
	}
	const [placement = '', checkout = '.'] = name.split('@');
	return [process.execPath, '--require', THREAD_NAMES, resolve(checkout, LAUNCHER), ...(placement === 'quorate' ? [] : ['--placement', placement])];
}

function tlsFlags({ cert, key, ca }: TlsFiles): readonly string[] {
	const flags = [`cert-file=${cert}`, `key-file=${key}`, `trusted-ca-file=${ca}`, 'client-cert-auth=true'];
	return flags.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]);
}
