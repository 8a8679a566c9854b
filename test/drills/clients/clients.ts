/** The applications of a drill. Each member has its own writer and its own contender for the lock, so that both sides of a partition are used. */
import assert from 'node:assert/strict';
import { KvClient } from '../../support/clients/kv-client.ts';
import { LeaseClient } from '../../support/clients/lease-client.ts';
import { delay } from '../../support/eventually.ts';
import type { Site } from '../site/site.ts';
import { BulkData } from './bulk-data.ts';
import { Ledger } from './ledger.ts';
import { Lock } from './lock.ts';
import { Watcher } from './watcher.ts';

const MEMBERS_MAX = 6;
/** The pause of a writer, for each member of the cluster. */
const WRITE_PAUSE_MS = { trickling: 200, busy: 15 };
const PAUSE_MS = 500;
const RENEWALS_PER_HOLD = 3;

export class Clients {
	readonly bulk = new BulkData();
	readonly ledger = new Ledger();
	readonly watcher = new Watcher(this.ledger);
	/** The certificates that must not get in: one without a user, and the revoked ones. */
	readonly barred = ['stranger'];
	readonly lock = new Lock();
	readonly #site: Site;
	readonly #connections = new Map<string, { readonly kv: KvClient; readonly leases: LeaseClient }>();
	#loops: Promise<void>[] = [];
	#isRunning = false;

	constructor(site: Site) {
		this.#site = site;
	}

	start(): void {
		if (this.#isRunning) {
			return;
		}
		const { shape, report } = this.#site;
		report.comment(`the clients start, ${shape.pace}`);
		this.#isRunning = true;
		const isWanted = (renewals: number): boolean => this.#isRunning && (shape.pace === 'idle' || renewals < RENEWALS_PER_HOLD);
		for (let position = 0; position < MEMBERS_MAX; position++) {
			this.#repeat(position, PAUSE_MS, ({ kv, leases }) => this.lock.contend(kv, leases, isWanted));
			if (shape.pace !== 'idle') {
				this.#repeat(position, WRITE_PAUSE_MS[shape.pace] * shape.members, ({ kv }) => this.ledger.write(kv));
			}
		}
		this.#repeat('any', PAUSE_MS, ({ kv }) => this.watcher.follow(kv, this.#site.tlsOf('app'), () => !this.#isRunning));
		if (shape.isSecure) {
			this.#repeat('any', PAUSE_MS, ({ kv }) => this.checkBarred(kv.endpoint));
		}
	}

	async stop(): Promise<void> {
		this.#site.report.comment('the clients stop');
		this.#isRunning = false;
		this.watcher.cancel();
		await Promise.all(this.#loops.splice(0));
		this.watcher.check();
		this.watcher.revision = 0;
	}

	/** Records the loss that a procedure announces. All members must be down. */
	acceptLossAfter(revision: number): void {
		this.#site.report.comment(`the procedure discards the writes after revision ${revision}`);
		this.ledger.forgetAfter(revision);
		this.bulk.forgetAfter(revision);
		this.lock.forgetHolder();
	}

	/** True if a new connection with this user's certificate can read. With null, the client sends no certificate. */
	async getsIn(endpoint: string, user: string | null): Promise<boolean> {
		const client = new KvClient(endpoint, user === null ? { ca: this.#site.tlsOf('app').ca } : this.#site.tlsOf(user));
		const response = await client.range('/app/lock', { serializable: true, deadlineMs: 2_000 }).catch(() => null);
		client.close();
		return response !== null;
	}

	async checkBarred(endpoint: string): Promise<void> {
		for (const user of [null, ...this.barred]) {
			assert.ok(!(await this.getsIn(endpoint, user)), `the client ${user ?? 'without a certificate'} got in at ${endpoint}`);
		}
	}

	/** Requests may fail at any time. Only a failed assertion, or a mistake in this code, fails the drill. */
	#repeat(position: number | 'any', pauseMs: number, work): void {
		const loop = async (): Promise<void> => {
			for (let round = 0; this.#isRunning; round++) {
				const { members } = this.#site;
				const server = members[position === 'any' ? round % members.length : position];
				try {
					await (server === undefined ? delay(PAUSE_MS) : work(this.#connectionTo(server.clientUrl)));
					await delay(pauseMs);
				} catch (error) {
					if (error.name !== 'RpcError' && !error.message.startsWith('the watch stream ended')) {
						this.#site.report.fail(error);
					}
					await delay(PAUSE_MS);
				}
			}
		};
		this.#loops.push(loop());
	}

	#connectionTo(url: string) {
		return this.#connections.getOrInsertComputed(url, () => {
			const tls = this.#site.tlsOf('app');
			return { kv: new KvClient(url, tls), leases: new LeaseClient(url, tls) };
		});
	}
}
