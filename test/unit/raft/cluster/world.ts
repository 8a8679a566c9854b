/**
 * A deterministic cluster simulation driven by one seed. Messages are delayed, lost, duplicated and reordered, members crash and restart, and disks
 * and stores run at random speeds. It first injects faults (safety), then heals the cluster and requires progress (liveness).
 */
import { assert, must } from '../../../../src/base/assert.ts';
import type { RequestId, Slot, Term } from '../../../../src/base/brand.ts';
import { SeededRandom } from '../../../../src/base/random.ts';
import type { Envelope } from '../../../../src/raft/message.ts';
import { allMembers, type Roster } from './changes.ts';
import type { Disk, StoreState } from './disk.ts';
import { drawChange } from './draw-change.ts';
import { type Environment, Member } from './member.ts';
import { CONFIG, WIRE_MAX, type WorldOptions } from './options.ts';
import { Oracle } from './oracle.ts';

interface Snapshot {
	readonly from: Slot;
	readonly to: Slot;
	readonly leaderTerm: Term;
	readonly path: string;
}

export class World implements Environment {
	readonly oracle = new Oracle();
	readonly founders: readonly Slot[];
	readonly #hasGuards: boolean;
	readonly #hasChanges: boolean;
	readonly #random: SeededRandom;
	readonly #members: readonly Member[];
	readonly #wire: Envelope[] = [];
	#snapshots: Snapshot[] = [];
	readonly #files = new Map<string, StoreState>();
	#requests = 0;
	#cut: ReadonlySet<Slot> = new Set();
	deliveries = 0;
	installs = 0;
	isHealed = false;

	/** `spares` is the number of members with empty disks that can be added. Without any, the membership never changes. */
	constructor(seed: number, { size, spares = 0, config = {} }: WorldOptions) {
		this.#random = new SeededRandom(seed);
		const slots = Array.from({ length: size + spares }, (_, i) => (i + 1) as Slot);
		const full = { ...CONFIG, ...config };
		this.founders = slots.slice(0, size);
		this.#hasGuards = full.preVote && full.checkQuorum;
		this.#hasChanges = spares > 0;
		this.#members = slots.map((slot) => new Member(slot, full, this.#random.fork(), this));
		for (const member of this.#members) {
			member.start();
		}
	}

	post(envelope: Envelope): void {
		if (this.#wire.length < 2_000) {
			this.#wire.push(envelope);
		}
	}

	disk(slot: Slot): Disk {
		return this.#member(slot).disk;
	}

	snapshotAt(path: string): StoreState {
		this.installs++;
		return must(this.#files.get(path), path);
	}

	spool(from: Slot, to: Slot): void {
		const member = this.#member(from);
		const path = `snapshot-${this.#files.size}`;
		this.#files.set(path, member.disk.store);
		this.#snapshots.push({ from, to, leaderTerm: member.core.status().term, path });
	}

	/** Runs random events, including faults. */
	storm(steps: number): void {
		for (let i = 0; i < steps; i++) {
			this.#randomEvent();
		}
	}

	/** The roster of the member with the highest applied index. */
	get roster(): Roster {
		return this.#members.map(({ disk }) => disk.store).reduce((most, store) => (store.applied.index > most.applied.index ? store : most));
	}

	/** Heals all faults, then requires a leader, convergence, and a write that reaches every member. */
	heal(): void {
		this.isHealed = true;
		this.#cut = new Set();
		for (const member of this.#members) {
			if (!member.isUp) {
				member.start();
			}
		}
		const before = this.oracle.committed;
		for (let round = 0; round < 400; round++) {
			this.#stopRemoved();
			this.#calm(round);
			if (this.#isConverged(before)) {
				return;
			}
		}
		assert(
			false,
			() => `no progress after healing: ${JSON.stringify(this.roster)} ${JSON.stringify(this.#up.map((member) => member.core.status()))}`,
		);
	}

	get #up(): readonly Member[] {
		return this.#members.filter(({ isUp }) => isUp);
	}

	/** Without pre-vote and CheckQuorum, a removed member is disruptive (thesis 4.2.3), so it is stopped once the others know of the removal. */
	#stopRemoved(): void {
		const { membership, removed } = this.roster;
		const allKnow = allMembers(membership).every((slot) => this.disk(slot).store.membership.index === membership.index);
		if (!this.#hasGuards && allKnow) {
			for (const member of this.#up.filter(({ slot }) => removed.includes(slot))) {
				member.crash();
			}
		}
	}

	#calm(round: number): void {
		for (const member of this.#up) {
			member.step({ kind: 'tick' });
			if (round % 10 === 0 && this.#hasChanges) {
				member.change(this.#nextRequest(), null);
			}
			if (round % 10 === 5) {
				member.propose(this.#nextRequest());
				const read = this.#nextRequest();
				this.oracle.requestsRead(read);
				member.step({ kind: 'read_index', requestId: read, witness: null });
			}
			member.iterate();
		}
		for (let i = 0; i < 200; i++) {
			let isQuiet = true;
			for (const envelope of this.#wire.splice(0)) {
				this.#deliver(envelope);
				isQuiet = false;
			}
			for (const member of this.#up) {
				while (member.doLogWork() || member.doStoreWork()) {
					member.iterate();
					isQuiet = false;
				}
			}
			while (this.#snapshots.length > 0) {
				this.#moveSnapshot(true);
				isQuiet = false;
			}
			if (isQuiet) {
				return;
			}
		}
		assert(false, 'the cluster does not quiesce between two ticks');
	}

	#isConverged(before: number): boolean {
		const { membership } = this.roster;
		const status = allMembers(membership).map((slot) => this.#member(slot).core.status());
		const leaders = new Set(status.map(({ leader }) => leader));
		const applied = new Set(status.map((one) => one.applied));
		const isEven = leaders.size === 1 && applied.size === 1 && membership.voters.some((slot) => leaders.has(slot));
		const isSettled = membership.votersOutgoing.length === 0 && must(status[0]?.applied, 'a member') > before;
		return isEven && isSettled && status.every(({ applied: at, last }) => at === last);
	}

	#randomEvent(): void {
		while (this.#wire.length > WIRE_MAX) {
			// A permanently full network would deliver only stale messages.
			this.#wire.splice(this.#random.below(this.#wire.length), 1);
		}
		const dice = this.#random.below(1_000);
		const member = this.#anyMember();
		if (dice < 420) {
			this.#deliverAny();
		} else if (!member.isUp) {
			if (dice < 520) {
				member.start();
			}
		} else if (dice < 540) {
			member.step({ kind: 'tick' });
			this.#maybeIterate(member);
		} else if (dice < 690) {
			member.doLogWork();
			this.#maybeIterate(member);
		} else if (dice < 800) {
			member.doStoreWork();
			this.#maybeIterate(member);
		} else if (dice < 900) {
			member.propose(this.#nextRequest());
			this.#maybeIterate(member);
		} else {
			this.#rareEvent(dice, member);
		}
	}

	#rareEvent(dice: number, member: Member): void {
		if (dice >= 925 && dice < 940 && this.#hasChanges) {
			const change = drawChange(this.#random, this.roster.membership, () => this.#anyMember().slot, this.#members.length);
			member.change(this.#nextRequest(), change);
			this.#maybeIterate(member);
		} else if (dice < 940) {
			const read = this.#nextRequest();
			this.oracle.requestsRead(read);
			member.step({ kind: 'read_index', requestId: read, witness: null });
			this.#maybeIterate(member);
		} else if (dice < 955) {
			member.checkpoint();
			member.iterate();
		} else if (dice < 960) {
			member.step({ kind: 'transfer', target: this.#random.below(this.#members.length + 1) as Slot, reason: 'manual' });
			member.iterate();
		} else if (dice < 966) {
			// Membership changes take time. With more crashes, none would ever complete.
			if (!this.#hasChanges || this.#random.below(6) === 0) {
				member.crash();
			}
		} else if (dice < 975) {
			member.step({ kind: 'link_down', member: (1 + this.#random.below(this.#members.length)) as Slot });
		} else if (dice < 980) {
			const isCut = this.#random.below(this.#hasChanges ? 4 : 2) === 0;
			this.#cut = new Set(isCut ? this.#members.filter(() => this.#random.below(3) === 0).map(({ slot }) => slot) : []);
		} else {
			this.#moveSnapshot(this.#random.below(4) !== 0);
		}
	}

	/** Usually picks a current member, or one of the next to be added. */
	#anyMember(): Member {
		const { removed } = this.roster;
		const present = this.#members.filter(({ slot }) => !removed.includes(slot));
		const among = this.#random.below(8) === 0 ? this.#members : present.slice(0, this.founders.length + 2);
		return must(among[this.#random.below(among.length)], 'a member');
	}

	/** Several inputs may share an iteration. */
	#maybeIterate(member: Member): void {
		if (this.#random.below(3) !== 0) {
			member.iterate();
		}
	}

	#deliverAny(): void {
		const at = this.#random.below(Math.min(this.#wire.length, 30) || 1);
		const envelope = this.#wire[at];
		if (envelope === undefined) {
			return;
		}
		const fate = this.#random.below(20);
		if (fate > 1) {
			// Otherwise a copy stays in the network and is delivered again, perhaps much later.
			this.#wire.splice(at, 1);
		}
		if (fate !== 19 && this.#cut.has(envelope.from) === this.#cut.has(envelope.to)) {
			this.#deliver(envelope);
		}
	}

	#deliver(envelope: Envelope): void {
		const member = this.#member(envelope.to);
		if (member.isUp) {
			this.deliveries++;
			member.step({ kind: 'received', envelope });
			this.#maybeIterate(member);
		}
	}

	#moveSnapshot(ok: boolean): void {
		const snapshot = this.#snapshots.shift();
		if (snapshot === undefined) {
			return;
		}
		const { from, to, leaderTerm, path } = snapshot;
		const point = must(this.#files.get(path), path).applied;
		const receiver = this.#member(to);
		const sender = this.#member(from);
		if (ok && receiver.isUp) {
			receiver.step({ kind: 'snapshot_received', from, leaderTerm, index: point.index, term: point.term, path });
			receiver.iterate();
		}
		if (sender.isUp) {
			sender.step({ kind: 'snapshot_sent', to, index: point.index, ok: ok && receiver.isUp });
			sender.iterate();
		}
	}

	#member(slot: Slot): Member {
		return must(this.#members[slot - 1], `member ${slot}`);
	}

	#nextRequest(): RequestId {
		this.#requests++;
		return this.#requests as RequestId;
	}
}
