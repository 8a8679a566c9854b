/**
 * The API worker as the services for keys and leases see it. Without a migration, every call goes straight to the real worker. During a migration,
 * writes, lease requests and linearizable reads go through a Router, and nothing is served from an incomplete store.
 */
import type { Index, Slot } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { EngineReader } from '../../base/engine.ts';
import { CODES } from '../../base/error-codes.ts';
import { COMMAND_KIND, type CommandKind } from '../../protocol/command.ts';
import type { ApiWorker, DiskView, LeaderView, ReadDone } from '../../protocol/interfaces/api-worker.ts';
import type { V2Watches } from '../../protocol/interfaces/v2-watches.ts';
import type { MemberWatches } from '../../protocol/interfaces/watches.ts';
import { ANONYMOUS, type Identity } from '../../state/auth/identity.ts';
import { isUnusable, isWritable } from '../../state/migration/record.ts';
import type { KeyCounts } from '../../state/mvcc/key-counts.ts';
import type { LocalStore } from './local-store.ts';

/** The gRPC method of the source for each command that is forwarded. */
export const FORWARDED: ReadonlyMap<CommandKind, string> = new Map<CommandKind, string>([
	[COMMAND_KIND.put, 'KV/Put'],
	[COMMAND_KIND.delete_range, 'KV/DeleteRange'],
	[COMMAND_KIND.txn, 'KV/Txn'],
	[COMMAND_KIND.compact, 'KV/Compact'],
	[COMMAND_KIND.lease_grant, 'Lease/LeaseGrant'],
	[COMMAND_KIND.lease_revoke, 'Lease/LeaseRevoke'],
]);

export interface Write {
	readonly kind: CommandKind;
	readonly body: Uint8Array;
	readonly identity: Identity;
	/** The write is not held or retried once this call is over. */
	readonly clientCall?: ProposalDone['clientCall'];
}

/** The promises never reject. A result of null means that the cutover has happened, so that this cluster must serve the request itself. */
export interface Router {
	write(write: Write): Promise<{ readonly code: number; readonly response: Uint8Array } | null>;
	lease(id: bigint, renew: boolean): Promise<{ readonly code: number; readonly remaining: number; readonly granted: number } | null>;
	/** Resolves to 0 once this member has every write that the source acknowledged before the call, or to an error code. */
	read(): Promise<number | null>;
}

type ProposalDone = Parameters<ApiWorker['propose']>[2];

export class MigratingWorker implements ApiWorker {
	readonly disk: DiskView;
	readonly selfSlot: Slot;
	readonly v2Watches: V2Watches;
	readonly watches: MemberWatches;
	readonly pinRevision: ApiWorker['pinRevision'];
	readonly queryStatus: ApiWorker['queryStatus'];
	readonly queryProgress: ApiWorker['queryProgress'];
	readonly defragment: ApiWorker['defragment'];
	readonly moveLeader: ApiWorker['moveLeader'];
	readonly onLeaderless: ApiWorker['onLeaderless'];
	readonly awaitLeader: ApiWorker['awaitLeader'];
	readonly #real: ApiWorker;
	readonly #local: LocalStore;
	readonly #router: () => Promise<Router>;

	constructor(real: ApiWorker, local: LocalStore, router: () => Promise<Router>) {
		this.#real = real;
		this.#local = local;
		this.#router = router;
		this.disk = real.disk;
		this.selfSlot = real.selfSlot;
		this.v2Watches = real.v2Watches;
		this.watches = {
			open: (listener) => (isUnusable(local.migration) ? CODES.migration_incomplete.code : real.watches.open(listener)),
			beforeDelivery: (check) => real.watches.beforeDelivery(check),
		};
		this.pinRevision = real.pinRevision.bind(real);
		this.queryStatus = real.queryStatus.bind(real);
		this.queryProgress = real.queryProgress.bind(real);
		this.defragment = real.defragment.bind(real);
		this.moveLeader = real.moveLeader.bind(real);
		this.onLeaderless = real.onLeaderless.bind(real);
		this.awaitLeader = real.awaitLeader.bind(real);
	}

	propose(kind: CommandKind, body: Uint8Array, done: ProposalDone, identity: Identity = ANONYMOUS): void {
		if (isWritable(this.#local.migration) || !FORWARDED.has(kind)) {
			this.#real.propose(kind, body, done, identity);
		} else {
			this.#forward({ kind, body, identity }, done);
		}
	}

	proposeEarlyAck(kind: CommandKind, body: Uint8Array, done: ProposalDone, identity: Identity = ANONYMOUS): void {
		if (isWritable(this.#local.migration) || !FORWARDED.has(kind)) {
			this.#real.proposeEarlyAck(kind, body, done, identity);
		} else {
			this.#forward({ kind, body, identity }, done);
		}
	}

	#forward(write: Write, done: ProposalDone): void {
		if (this.#real.isStopping) {
			done(CODES.stopped.code, EMPTY_BYTES);
			return;
		}
		void this.#router()
			.then((router) => router.write({ ...write, clientCall: done.clientCall }))
			.then((result) => (result === null ? this.#real.propose(write.kind, write.body, done, write.identity) : done(result.code, result.response)));
	}

	/** The phase is checked after the local barrier, because this member may not yet have seen the start of the migration, or the cutover. */
	awaitLinearizable(done: ReadDone, key: Uint8Array | null = null): void {
		this.#real.awaitLinearizable((code, found) => {
			if (code !== CODES.ok.code || isWritable(this.#local.migration)) {
				done(code, found);
			} else {
				this.#readAfterSource(done, key);
			}
		}, key);
	}

	#readAfterSource(done: ReadDone, key: Uint8Array | null): void {
		void this.#router()
			.then((router) => router.read())
			.then((code) => {
				if (code === null) {
					this.#real.awaitLinearizable(done, key);
				} else if (code === CODES.ok.code) {
					this.awaitApplied(done, key);
				} else {
					done(code, null);
				}
			});
	}

	awaitApplied(done: ReadDone, key: Uint8Array | null = null): void {
		this.#real.awaitApplied(
			(code, found) => (isUnusable(this.#local.migration) ? done(CODES.migration_incomplete.code, null) : done(code, found)),
			key,
		);
	}

	awaitPromises(done: Parameters<ApiWorker['awaitPromises']>[0]): void {
		this.#real.awaitPromises(done);
	}

	requestLease(id: bigint, renew: boolean, done: Parameters<ApiWorker['requestLease']>[2]): void {
		if (isWritable(this.#local.migration)) {
			this.#real.requestLease(id, renew, done);
			return;
		}
		void this.#router()
			.then((router) => router.lease(id, renew))
			.then((result) => (result === null ? this.#real.requestLease(id, renew, done) : done(result.code, result.remaining, result.granted)));
	}

	get reader(): EngineReader {
		return this.#real.reader;
	}

	get keyCounts(): KeyCounts {
		return this.#real.keyCounts;
	}

	get leaderView(): LeaderView {
		return this.#real.leaderView;
	}

	get applied(): Index {
		return this.#real.applied;
	}

	get revision(): number {
		return this.#real.revision;
	}

	get isLearner(): boolean {
		return this.#real.isLearner;
	}

	get isReadReplica(): boolean {
		return this.#real.isReadReplica;
	}

	get fullness(): number {
		return this.#real.fullness;
	}

	get tenantChanges(): number {
		return this.#real.tenantChanges;
	}

	get isServing(): boolean {
		return this.#real.isServing;
	}

	get isStopping(): boolean {
		return this.#real.isStopping;
	}
}
