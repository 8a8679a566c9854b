/**
 * An API worker on an in-memory engine, for front-end tests. It applies proposals as the store does. A test can make it fail or stall proposals, and
 * set its role.
 */

import { WorkerWatches } from '../../../../src/actors/api/watches.ts';
import { executeCommand } from '../../../../src/actors/store/command-execution.ts';
import type { Index, RequestId, Slot, Term } from '../../../../src/base/brand.ts';
import { EMPTY_BYTES } from '../../../../src/base/bytes.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { WORKER_WATCH_STREAMS_MAX } from '../../../../src/base/limits.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { COMMAND_KIND, type CommandKind } from '../../../../src/protocol/command.ts';
import { makeHeaderIds } from '../../../../src/protocol/etcdpb/response-header.ts';
import type { ApiWorker, LeaderView, ReadDone } from '../../../../src/protocol/interfaces/api-worker.ts';
import type { RaftStatus } from '../../../../src/protocol/messages.ts';
import type { Routes } from '../../../../src/protocol/routes.ts';
import type { MemberProgress } from '../../../../src/raft/member-progress.ts';
import { activeAlarms } from '../../../../src/state/alarms/check.ts';
import { listAlarms } from '../../../../src/state/alarms/table.ts';
import { NO_AUTH } from '../../../../src/state/auth/auth-table.ts';
import { ANONYMOUS } from '../../../../src/state/auth/identity.ts';
import { encodeBootstrap } from '../../../../src/state/members/commands.ts';
import type { MemberRecord } from '../../../../src/state/members/record.ts';
import { KeyCounts } from '../../../../src/state/mvcc/key-counts.ts';
import { LEASES } from '../../../../src/state/mvcc/lease-tree.ts';
import { currentRevision, readStoreState, writeStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { EXECUTION_DEFAULTS } from '../../../support/fakes/actor-defaults.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';

export const CLUSTER_ID = 'abc';
export const MEMBER_IDS = ['1f', '2e', 'f000000000000003'] as const;
const TERM = 7 as Term;

export class MemoryWorker implements ApiWorker {
	readonly reader = new MemoryEngine(STORE_TREE_NAMES);
	readonly keyCounts = new KeyCounts();
	/** Slot 3 is a learner. */
	selfSlot = 1 as Slot;
	leaderView: LeaderView = { role: 'leader', term: TERM, leader: 1 as Slot };
	readonly disk = { roomBytes: null as number | null, isShort: false, waitedMilliseconds: 0, isStalled: false };
	isServing = true;
	isStopping = false;
	tenantChanges = 0;
	fullness = 0;
	isLearner = false;
	isReadReplica = false;
	/** Raft's replication progress. By default all members are active and caught up. Empty if this member is not the leader. */
	progress: readonly MemberProgress[] | null = MEMBER_IDS.map((_, i) => ({ slot: (i + 1) as Slot, match: 100 as Index, isActive: true }));
	applied = 0 as Index;
	revision = 1;
	/** If not 0, proposals and linearizable reads fail with this code. */
	refusal = 0;
	/** If true, proposals never complete. */
	holds = false;
	readonly proposed: CommandKind[] = [];
	readonly leaseRequests: { readonly id: bigint; readonly renew: boolean }[] = [];
	linearizableReads = 0;
	readonly moves: Slot[] = [];
	moveCode = 0;
	#proposals = 0;
	readonly #waiting: (() => void)[] = [];

	constructor() {
		const members = MEMBER_IDS.map((id, i): MemberRecord => {
			const slot = (i + 1) as Slot;
			return { slot, id, name: `m${slot}`, peerUrls: [`http://p${slot}:1`], clientUrls: [`http://c${slot}:1`], learner: slot === 3 };
		});
		this.#execute(COMMAND_KIND.bootstrap, encodeBootstrap({ clusterId: CLUSTER_ID, members }));
	}

	proposeEarlyAck(kind: CommandKind, body: Uint8Array, done: (code: number, response: Uint8Array) => void): void {
		this.propose(kind, body, done);
	}

	propose(kind: CommandKind, body: Uint8Array, done: (code: number, response: Uint8Array) => void): void {
		this.proposed.push(kind);
		this.#proposals += 1;
		for (const notify of this.#waiting.splice(0)) {
			notify();
		}
		if (this.holds) {
			return;
		}
		const kept = body.slice();
		setImmediate(() => {
			if (this.refusal !== 0) {
				done(this.refusal, EMPTY_BYTES);
			} else {
				const { code, response } = this.#execute(kind, kept);
				done(code, response);
			}
		});
	}

	/** Resolves once `count` proposals have been made in total. */
	async whenProposed(count: number): Promise<void> {
		while (this.#proposals < count) {
			await new Promise<void>((resolve) => this.#waiting.push(resolve));
		}
	}

	awaitLinearizable(done: ReadDone): void {
		this.linearizableReads += 1;
		setImmediate(() => done(this.refusal, null));
	}

	defragment(done: Parameters<ApiWorker['defragment']>[0]): void {
		done({ failure: null });
	}

	awaitPromises(done): void {
		done(null);
	}

	awaitApplied(done: ReadDone): void {
		done(0, null);
	}

	/** A lessor without a clock: the remaining TTL always equals the granted TTL. */
	requestLease(id: bigint, renew: boolean, done: (code: number, remaining: number, granted: number) => void): void {
		this.leaseRequests.push({ id, renew });
		const ttl = this.reader.read((view) => LEASES.get(view, id)?.ttl ?? 0);
		setImmediate(() => (this.refusal === 0 ? done(0, ttl, ttl) : done(this.refusal, 0, 0)));
	}

	/** The revisions that reads have pinned, with one element per pin. */
	readonly held: number[] = [];
	/** Called once, after the work that next pins a revision has finished. */
	whenHeld: (() => void) | null = null;

	pinRevision(revision: number): () => void {
		this.held.push(revision);
		if (this.whenHeld !== null) {
			queueMicrotask(this.whenHeld);
			this.whenHeld = null;
		}
		return () => void this.held.splice(this.held.indexOf(revision), 1);
	}

	queryStatus(done: (status: RaftStatus | null) => void): void {
		const index = this.applied;
		const status = {
			kind: 'raft_status',
			requestId: 1 as RequestId,
			term: TERM,
			leader: this.leaderView.leader,
			last: index,
			commit: index,
		} as const;
		setImmediate(() => done({ ...status, applied: index }));
	}

	queryProgress(done: (progress: readonly MemberProgress[] | null) => void): void {
		const { progress } = this;
		setImmediate(() => done(progress));
	}

	/** The messages sent to the watch actor, whose role the test plays. */
	readonly watchPosts: Routes['api']['watch'][] = [];
	get v2Watches(): never {
		throw new Error('v2 watches are not supported by this fake');
	}

	readonly watches = new WorkerWatches(0, {
		streamsMax: WORKER_WATCH_STREAMS_MAX,
		post: (message) => this.watchPosts.push(message),
		revision: () => this.reader.read(currentRevision),
		wake: () => setImmediate(() => this.watches.flush()),
	});
	readonly leaderless = new Set<() => void>();

	onLeaderless(listener: () => void): () => void {
		this.leaderless.add(listener);
		return () => this.leaderless.delete(listener);
	}

	awaitLeader(_bytes: number, done: (code: number) => void): void {
		done(CODES.no_leader.code);
	}

	moveLeader(target: Slot, _reason: string, done: (code: number) => void): void {
		this.moves.push(target);
		setImmediate(() => done(this.moveCode));
	}

	#execute(kind: CommandKind, body: Uint8Array): { readonly code: number; readonly response: Uint8Array } {
		this.applied = (this.applied + 1) as Index;
		return this.reader.write((view) => {
			const state = readStoreState(view);
			state.appliedIndex = this.applied;
			state.appliedTerm = TERM;
			const ids = makeHeaderIds(BigInt(`0x${CLUSTER_ID}`), BigInt(`0x${MEMBER_IDS[0]}`));
			const executed = executeCommand(
				{
					...EXECUTION_DEFAULTS,
					view,
					state,
					index: this.applied,
					term: TERM,
					ids,
					identity: ANONYMOUS,
					auth: NO_AUTH,
					alarms: activeAlarms(listAlarms(view)),
					leaseChanges: [],
				},
				kind,
				body,
			);
			writeStoreState(view, state);
			this.revision = state.revision;
			return executed ?? { code: CODES.timeout.code, response: EMPTY_BYTES };
		});
	}
}
