/** The machines of a drill, and the roles that they currently have. */
import { readFileSync } from 'node:fs';
import type { ClientTls } from '../../support/clients/client-tls.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import type { Shape } from '../plan.ts';
import type { Report } from '../report.ts';
import { degradeLinks } from './links.ts';
import { Machine } from './machine.ts';
import { Server } from './server.ts';

const WORKSTATION = 200;
const MEBIBYTE = 2 ** 20;
/** Foreign directory, removed, log lost and clone. */
const STRAY_EXIT_CODES = [5, 9, 13, 17];

export class Site {
	readonly shape: Shape;
	readonly report: Report;
	/** The operator's machine, which holds the CA. It reaches both sides of a partition. */
	readonly workstation = new Machine(WORKSTATION, 1_024);
	readonly servers: Server[] = [];
	/** The servers that should be members now. */
	members: readonly Server[] = [];
	/** Former members that are switched off, and still have their data. */
	retired: readonly Server[] = [];
	/** The machines of the cluster as it was before a restore. They are switched off. */
	oldSite: readonly Server[] = [];
	readonly #clients = new Map<string, KvClient>();
	#links: Shape['links'] = 'good';

	constructor(shape: Shape, report: Report) {
		this.shape = shape;
		this.report = report;
	}

	get scheme(): string {
		return this.shape.isSecure ? 'https' : 'http';
	}

	get quotaBytes(): number {
		return (this.shape.hasTightQuota ? 8 + 2 * this.shape.dataMegabytes : 2_048) * MEBIBYTE;
	}

	get clusterFlag(): string {
		return `--initial-cluster ${this.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',')}`;
	}

	/** The variables in the operator's shell. */
	environmentFor(servers: readonly Server[]): Record<string, string> {
		const pki = `${this.workstation.home}/pki`;
		const tls = { ETCDCTL_CACERT: `${pki}/ca.crt`, ETCDCTL_CERT: `${pki}/root.crt`, ETCDCTL_KEY: `${pki}/root.key` };
		const endpoints = servers.length === 0 ? {} : { ETCDCTL_ENDPOINTS: servers.map(({ clientUrl }) => clientUrl).join(',') };
		return { ETCDCTL_API: '3', ...endpoints, ...(this.shape.isSecure ? tls : {}) };
	}

	tlsOf(user: string): ClientTls | null {
		const read = (name: string): Buffer => readFileSync(`${this.workstation.home}/pki/${name}`);
		return this.shape.isSecure ? { ca: read('ca.crt'), cert: read(`${user}.crt`), key: read(`${user}.key`) } : null;
	}

	clientOf(url: string): KvClient {
		return this.#clients.getOrInsertComputed(url, () => new KvClient(url, this.tlsOf('root')));
	}

	newServer(): Server {
		const server = new Server(new Machine(this.servers.length + 1, this.shape.diskMegabytes), this);
		this.servers.push(server);
		degradeLinks(server.machine, this.#links);
		return server;
	}

	/** Gives the present and future servers the drawn links. */
	applyLinks(): void {
		this.#links = this.shape.links;
		for (const { machine } of this.servers) {
			degradeLinks(machine, this.#links);
		}
	}

	/** Lets the server exit with the codes of a process that does not belong to the cluster. */
	expectToLeave({ service }: Server): void {
		for (const code of STRAY_EXIT_CODES) {
			service.explainedCodes.add(code);
		}
	}

	async retire(server: Server): Promise<void> {
		this.expectToLeave(server);
		this.members = this.members.filter((member) => member !== server);
		await server.service.stop();
		this.retired = [...this.retired, server];
	}

	/** Returns the members, with the one that reports itself as the leader last. */
	async leaderLast(): Promise<readonly Server[]> {
		const statuses = await Promise.all(this.members.map(({ client }) => client.status(1_000).catch(() => null)));
		const leader = this.members[statuses.findIndex((status) => status !== null && status.leader === status.memberId)];
		return this.members.toSorted((a, b) => Number(a === leader) - Number(b === leader));
	}
}
