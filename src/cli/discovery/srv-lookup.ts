/** Looks up the founding members in DNS, using --dns-servers or else the system's name servers. */
import { lookup, Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { backoffMs } from '../../base/duration.ts';
import { FatalError } from '../../base/exit-codes.ts';
import type { Config } from '../../config/config.ts';
import type { Discovery } from '../../config/discovery-config.ts';
import type { ClusterMember } from '../../config/initial-cluster.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { BACKOFF } from './find-members.ts';
import { clusterOfTargets, type OwnUrl, type SrvTarget } from './srv-cluster.ts';

type SrvDiscovery = Extract<Discovery, { readonly kind: 'srv' }>;

/** Error codes that mean the name server responded, but has no such record. */
const NO_SUCH_NAME: ReadonlySet<string> = new Set(['ENOTFOUND', 'ENODATA']);
const TRY_MILLISECONDS = 2_000;
const TRIES = 2;

export class SrvLookup {
	readonly #resolver: Resolver | null;
	readonly #srv: Resolver;
	readonly #services: readonly { readonly scheme: 'https' | 'http'; readonly name: string }[];
	readonly #domain: string;

	constructor({ domain, suffix, servers }: SrvDiscovery) {
		this.#srv = new Resolver({ timeout: TRY_MILLISECONDS, tries: TRIES });
		if (servers.length > 0) {
			this.#srv.setServers(servers);
		}
		this.#resolver = servers.length > 0 ? this.#srv : null;
		this.#domain = domain;
		const end = suffix === '' ? '' : `-${suffix}`;
		this.#services = [
			{ scheme: 'https', name: `_etcd-server-ssl${end}._tcp.${domain}` },
			{ scheme: 'http', name: `_etcd-server${end}._tcp.${domain}` },
		];
	}

	/** Retries until the name servers respond. Throws FatalError (discovery_failed) if the records are invalid or do not include this member. */
	async findMembers(
		config: Pick<Config, 'name' | 'initialAdvertisePeerUrls'>,
		logger: Logger,
		pause: (milliseconds: number) => Promise<void>,
	): Promise<readonly ClusterMember[]> {
		for (let failures = 0; ; failures++) {
			try {
				const cluster = clusterOfTargets(await this.#targets(), { name: config.name, urls: await this.#own(config.initialAdvertisePeerUrls) });
				if (!cluster.ok) {
					throw new FatalError('discovery_failed', `discovery through the SRV records of ${this.#domain}: ${cluster.problem}`);
				}
				return cluster.members;
			} catch (error) {
				if (error instanceof FatalError || !(error instanceof Error)) {
					throw error;
				}
				const milliseconds = backoffMs(failures, BACKOFF);
				logger.log('warn', 'DNS lookup failed; retrying', { discovery: this.#domain, reason: error.message, milliseconds });
				await pause(milliseconds);
			}
		}
	}

	/** Queries both the https and the http service, because a cluster may be migrating to TLS. Sorts the records, which DNS servers shuffle. */
	async #targets(): Promise<readonly SrvTarget[]> {
		const targets: SrvTarget[] = [];
		for (const { scheme, name } of this.#services) {
			const records = await orNone(() => this.#srv.resolveSrv(name));
			for (const { name: target, port } of records.toSorted((a, b) => (`${a.name} ${a.port}` < `${b.name} ${b.port}` ? -1 : 1))) {
				const host = target.replace(/\.$/, '');
				targets.push({ scheme, host, port, addresses: await this.#addressesOf(host) });
			}
		}
		return targets;
	}

	#own(urls: readonly string[]): Promise<readonly OwnUrl[]> {
		return Promise.all(urls.map(async (url) => ({ url, addresses: await this.#addressesOf(new URL(url).hostname.replace(/^\[|\]$/g, '')) })));
	}

	/** Falls back to the system's resolver for names that --dns-servers cannot resolve, such as localhost. */
	async #addressesOf(host: string): Promise<readonly string[]> {
		if (isIP(host) !== 0) {
			return [host];
		}
		const resolver = this.#resolver;
		if (resolver !== null) {
			const resolved = [...(await orNone(() => resolver.resolve4(host))), ...(await orNone(() => resolver.resolve6(host)))];
			if (resolved.length > 0) {
				return resolved;
			}
		}
		return (await orNone(() => lookup(host, { all: true }))).map(({ address }) => address);
	}
}

async function orNone<T>(query: () => Promise<readonly T[]>): Promise<readonly T[]> {
	try {
		return await query();
	} catch (error) {
		if (error instanceof Error && 'code' in error && typeof error.code === 'string' && NO_SUCH_NAME.has(error.code)) {
			return [];
		}
		throw error;
	}
}
