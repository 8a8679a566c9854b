/** A member's store with the test in the role of Raft: the test decides when it is the leader, and when its proposals are committed. */
import { LeaseReads } from '../../../../src/actors/raft/lease-reads.ts';
import type { Index, RequestId, Slot, Term } from '../../../../src/base/brand.ts';
import { workerIdOf } from '../../../../src/base/brand.ts';
import { COMMAND_KIND, decodeCommand } from '../../../../src/protocol/command.ts';
import { decodeLeaseCheckpoint, encodeLeaseGrant } from '../../../../src/protocol/etcdpb/lease-codec.ts';
import { decodeLeaseExpire } from '../../../../src/protocol/etcdpb/lease-ids.ts';
import type { LeaseResponseMessage } from '../../../../src/protocol/lease-messages.ts';
import type { Propose } from '../../../../src/protocol/messages.ts';
import { ENTRY_KIND } from '../../../../src/raft/state.ts';
import { LEASES } from '../../../../src/state/mvcc/lease-tree.ts';
import { command, requestId, SLOT, StoreHarness } from './store-harness.ts';

const EMPTY = new Uint8Array(0);

export class Leader {
	readonly store: StoreHarness;
	term = 2;
	#requests = 0;
	readonly #reads = new LeaseReads();

	private constructor(store: StoreHarness) {
		this.store = store;
	}

	static follower(): Leader {
		return new Leader(StoreHarness.bootstrapped(1));
	}

	/** The leader of term 2, with the first entry of that term applied, and no leases. */
	static leading(): Leader {
		const leader = Leader.follower();
		leader.lead(2);
		return leader;
	}

	lead(term: number): void {
		this.role('leader', term);
		this.beginTerm();
	}

	role(role: 'leader' | 'follower', term: number): void {
		this.term = term;
		this.store.actor.receive({ kind: 'role_changed', role, term: term as Term, leader: role === 'leader' ? SLOT : (1 as Slot), silence: 0 });
		this.store.actor.endIteration();
	}

	beginTerm(): void {
		this.store.apply([EMPTY], ENTRY_KIND.noop, this.term);
		this.store.actor.endIteration();
	}

	commit(payloads: readonly Uint8Array[]): void {
		const { first } = this.store.apply(payloads, ENTRY_KIND.command, this.term);
		this.#reads.appended(payloads.map((data, i) => ({ index: first + i, data })));
		this.store.actor.endIteration();
	}

	grant(id: bigint, ttl: number): void {
		this.commit([command({ kind: COMMAND_KIND.lease_grant, body: encodeLeaseGrant({ id, ttl }) })]);
	}

	ticks(count: number): void {
		for (let i = 0; i < count; i++) {
			this.store.actor.tick();
			this.store.actor.endIteration();
		}
	}

	/** Removes and returns the store's pending proposals. */
	proposals(): Propose[] {
		const found = this.store.all('propose');
		const others = this.store.posted.filter(({ message }) => message.kind !== 'propose');
		this.store.posted.splice(0, this.store.posted.length, ...others);
		return found;
	}

	/** Commits the pending expiry commands, and returns their lease IDs. */
	commitExpiries(): bigint[][] {
		const proposals = this.proposals().filter((each) => decodeCommand(each.data)?.kind === COMMAND_KIND.lease_expire);
		this.commit(proposals.map((each) => each.data));
		return proposals.map((each) => [...(decodeLeaseExpire(decodeCommand(each.data)?.body ?? EMPTY) ?? [])]);
	}

	checkpoints(proposals: readonly Propose[]): { readonly id: bigint; readonly remaining: number }[] {
		return proposals.flatMap((each) => {
			const decoded = decodeCommand(each.data);
			return decoded?.kind === COMMAND_KIND.lease_checkpoint ? [...(decodeLeaseCheckpoint(decoded.body) ?? [])] : [];
		});
	}

	/** Sends a lease request, and returns its ID. */
	request(ids: readonly bigint[], renew = true, by: 'api' | 'peer' = 'api'): RequestId {
		this.#requests += 1;
		const id = requestId(0, this.#requests);
		this.store.actor.receive({ kind: 'lease_request', requestId: id, by, ids, renew, witness: null });
		return id;
	}

	/** Grants the pending ReadIndex rounds at this index, or else at the one that the raft actor would choose. */
	confirm(index: number | null = null): void {
		this.store.actor.endIteration();
		const rounds = this.store.all('lease_read_index').filter(({ requestId: round }) => workerIdOf(round) === 4_095);
		this.store.posted.splice(0, this.store.posted.length, ...this.store.posted.filter(({ message }) => message.kind !== 'lease_read_index'));
		for (const round of rounds) {
			this.#reads.begin(round);
			const granted = this.#reads.end({ kind: 'read_granted', requestId: round.requestId, index: this.applied as Index });
			this.store.actor.receive({ ...granted, index: index ?? granted.index });
		}
		this.store.actor.endIteration();
	}

	get applied(): number {
		return this.store.lastApplied()?.upTo ?? 1;
	}

	response(id: RequestId): LeaseResponseMessage | null {
		return this.store.all('lease_response').find(({ requestId: each }) => each === id) ?? null;
	}

	/** Sends a request and confirms leadership. Returns [remaining, granted], an error code, or null if there is no response. */
	query(id: bigint, renew = true): [number, number] | number | null {
		const sentId = this.request([id], renew);
		this.confirm();
		const result = this.response(sentId);
		return result === null ? null : result.code === 0 ? [result.remaining[0] as number, result.granted[0] as number] : result.code;
	}

	exists(id: bigint): boolean {
		return this.store.engine.read((view) => LEASES.has(view, id));
	}

	remaining(id: bigint): number | undefined {
		return this.store.engine.read((view) => LEASES.get(view, id)?.remaining);
	}
}
