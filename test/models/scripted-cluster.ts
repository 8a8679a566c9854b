/** Real Raft cores that move only when a scenario says so. After each move, it checks the properties of the models, under their names. */
import { ENTRY_KIND, type Entry } from '../../src/raft/state.ts';
import { type Actor, diskWith, membershipOf, Stage } from '../transcripts/stage.ts';
import { type Change, encodeChange } from '../unit/raft/cluster/changes.ts';

const ROUNDS = 8;
const TICKS_MAX = 30;

/** Members 1 to 3 vote, and 4 and 5 are learners. At first, member 1 leads, all have committed its entry at index 2, and all have watchers. */
export class ScriptedCluster {
	readonly #stage = new Stage();
	/** The terms of the longest log that any member has committed. */
	#acknowledged: readonly number[] = [];
	/** The length of `acknowledged` when each read began. */
	readonly #expected = new Map<number, number>();

	constructor() {
		const stage = this.#stage;
		const all = [1, 2, 3, 4, 5];
		stage.config = { ...stage.config, preVote: false, checkQuorum: false };
		stage.founders = membershipOf([1, 2, 3], [4, 5]);
		for (const slot of all) {
			stage.add(slot, diskWith([1], 1, stage.founders));
		}
		for (const slot of all) {
			this.#connect(slot);
		}
		this.elect(1, 2);
		this.settle(all);
	}

	write(member: number, bytes = 1): void {
		this.#propose(member, ENTRY_KIND.command, new Uint8Array(bytes));
	}

	change(member: number, change: Change): void {
		this.#propose(member, ENTRY_KIND.membership, encodeChange(change, 0));
	}

	read(member: number): void {
		const requestId = this.#stage.nextRequest();
		this.#expected.set(requestId, this.#acknowledged.length);
		this.#step(member, { kind: 'read_index', requestId, witness: null });
	}

	/** Delivers the messages in flight from one member to another, or only those of one kind. */
	deliver(from: number, to: number, kind?: string): void {
		const stage = this.#stage;
		const selected = stage.wire.filter((each) => each.from === from && each.to === to && (kind ?? each.message.kind) === each.message.kind);
		stage.wire = stage.wire.filter((each) => !selected.includes(each));
		for (const envelope of selected) {
			this.#step(to, { kind: 'received', envelope });
		}
	}

	/** Loses all messages in flight. */
	drop(): void {
		this.#stage.wire = [];
	}

	fsync(member: number): void {
		const actor = this.#stage.actor(member);
		while (actor.batches.length > 0) {
			this.#stage.fsync(actor);
			this.#endIteration(actor);
		}
	}

	apply(member: number): void {
		const actor = this.#stage.actor(member);
		while (actor.applies.length > 0) {
			this.#stage.apply(actor);
			this.#endIteration(actor);
		}
	}

	crash(member: number): void {
		this.#stage.restart(this.#stage.actor(member));
		this.#connect(member);
	}

	/** On a leader, this sends heartbeats. */
	tick(member: number): void {
		this.#step(member, { kind: 'tick' });
	}

	/** Lets the member time out until it is a candidate in a later term than the voter's, if it may campaign at all, and delivers its request. */
	campaign(member: number, voter: number): void {
		const status = (slot: number) => this.#stage.actor(slot).core.status();
		const term = Math.max(status(member).term, status(voter).term);
		for (let tick = 0; tick < TICKS_MAX && status(member).term <= term; tick++) {
			this.tick(member);
			this.fsync(member);
		}
		this.deliver(member, voter, 'vote_request');
	}

	/** The winner's first entry is sent, but not yet fsynced. */
	elect(member: number, voter: number): void {
		this.campaign(member, voter);
		this.fsync(voter);
		this.deliver(voter, member, 'vote_reply');
	}

	/** Runs these members among themselves, with heartbeats, until they have nothing left to do. `except` names steps that they do not take. */
	settle(members: readonly number[], except: { readonly fsync?: number; readonly apply?: number } = {}): void {
		for (let round = 0; round < ROUNDS; round++) {
			for (const member of members) {
				if (this.#stage.actor(member).core.status().role === 'leader') {
					this.tick(member);
				}
				for (const from of members) {
					this.deliver(from, member);
				}
				if (member !== except.fsync) {
					this.fsync(member);
				}
				if (member !== except.apply) {
					this.apply(member);
				}
			}
		}
	}

	#connect(slot: number): void {
		for (const member of this.#stage.actors.keys()) {
			this.#step(slot, { kind: 'link_up', member, knowsName: false });
		}
		this.#step(slot, { kind: 'watchers_changed', hasWatchers: true });
	}

	#propose(member: number, entryKind: number, data: Uint8Array): void {
		this.#step(member, { kind: 'propose', onlyTerm: null, requestId: this.#stage.nextRequest(), entryKind, data });
	}

	#step(member: number, input: object): void {
		const actor = this.#stage.actor(member);
		this.#stage.step(actor, input);
		this.#endIteration(actor);
	}

	#endIteration(actor: Actor): void {
		for (const line of this.#stage.takeOutput(actor)) {
			const [, read, index] = /grants read (\d+) at index (\d+)/.exec(line) ?? [];
			verify('isReadFresh', read === undefined || Number(index) >= this.#expected.get(Number(read)));
		}
		const committed = termsOf(logOf(actor).slice(0, actor.core.status().commit));
		verify('isAcknowledgedWriteKept', this.#agrees(committed));
		this.#acknowledged = committed.length > this.#acknowledged.length ? committed : this.#acknowledged;
		const wal = termsOf(actor.disk.entries);
		const { synced } = actor.core;
		verify('isCheckpointInWal', wal.length >= synced && this.#agrees(wal.slice(0, synced)));
		const dispatched = actor.applies.at(-1)?.at(-1)?.index ?? actor.disk.store.applied.index;
		verify('isAppliedWalCurrent', this.#agrees(wal.slice(0, dispatched)));
		if (actor.fetches.length > 0) {
			this.#stage.fetch(actor);
			this.#endIteration(actor);
		}
	}

	#agrees(terms: readonly number[]): boolean {
		return terms.every((term, i) => term === (this.#acknowledged[i] ?? term));
	}
}

/** The log in memory is the WAL after all pending batches. */
function logOf({ disk, batches }: Actor): readonly Entry[] {
	return batches.reduce(
		(log, { truncateFrom, entries }) => [...log.slice(0, truncateFrom === null ? undefined : truncateFrom - 1), ...entries],
		disk.entries,
	);
}

function termsOf(entries: readonly Entry[]): readonly number[] {
	return entries.map(({ term }) => term);
}

function verify(property: string, holds: boolean): void {
	if (!holds) {
		throw new Error(property);
	}
}
