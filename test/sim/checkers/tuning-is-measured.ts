/**
 * Checks that a leader lowers the election timeout only as far as the last second's measurements allow: four RTTs, and twice each voter's reported
 * silence and fsync time (raft/tuning/probes.ts), up to the configured timeout. Also checks that it proposes no longer one.
 * The tuner ignores a few slow probes, so the RTT is the shortest of a voter's recent ones.
 * RTTs are measured with the timestamps of the leader's own timing requests, so that a paused process does
 * not distort them.
 */
import type { Slot } from '../../../src/base/brand.ts';
import { readUint32 } from '../../../src/base/uint48.ts';
import type { Address } from '../../../src/config/settings/roles.ts';
import { COMMAND_KIND, decodeCommand } from '../../../src/protocol/command.ts';
import { decodeEnvelope } from '../../../src/protocol/peer-codec.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import type { Envelope } from '../../../src/raft/message.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import { verify } from '../verdict.ts';
import type { MembershipFacts } from './membership-facts.ts';

/** A leader's timing measurements in one term. */
interface Leadership {
	readonly term: number;
	/** Timestamp of the leader's latest timing request. */
	lastStamp: number;
	readonly samples: Sample[];
	/** The latest RTTs of each voter. */
	readonly rtts: Map<Slot, readonly number[]>;
}

interface Sample {
	readonly from: Slot;
	/** Timestamp of the latest timing request when this reply arrived. */
	readonly at: number;
	/** The shortest election timeout that this sample allows, in ticks. */
	readonly needed: number;
}

const TICK_MILLISECONDS = 10;
/** The leader may have discarded samples older than WINDOW_TICKS. Samples newer than WAITING_TICKS may still be in Raft's mailbox. */
const WINDOW_TICKS = 100;
const WAITING_TICKS = 20;
const RTTS_KEPT = 21;

export class TuningIsMeasured extends NoopObserver {
	readonly #facts: MembershipFacts;
	readonly #configured: () => number;
	readonly #leaderships = new Map<number, Leadership>();
	/** The election timeout in effect, as reported by the store of each process. */
	readonly #inEffect = new Map<number, number>();
	readonly #proposals = new Set<string>();
	lowered = 0;

	/** `configured` returns the initial election timeout in milliseconds. */
	constructor(facts: MembershipFacts, configured: () => number) {
		super();
		this.#facts = facts;
		this.#configured = configured;
	}

	override onSend({ epoch }: ObservedMember, { term, message }: Envelope): void {
		if (message.kind !== 'timing_request') {
			return;
		}
		const leadership = this.#leaderships.get(epoch);
		if (leadership?.term !== term) {
			this.#leaderships.set(epoch, { term, lastStamp: message.stamp, samples: [], rtts: new Map() });
			return;
		}
		leadership.lastStamp = message.stamp;
		while ((leadership.samples[0]?.at ?? leadership.lastStamp) < leadership.lastStamp - WINDOW_TICKS) {
			leadership.samples.shift();
		}
	}

	override onMessage(member: ObservedMember, from: Address, to: string, message: AnyMessage): void {
		if (message.kind === 'received' && to === 'raft/0') {
			const leadership = this.#leaderships.get(member.epoch);
			const envelope = leadership === undefined ? null : decodeEnvelope(message.bytes);
			if (leadership !== undefined && envelope?.term === leadership.term && envelope.message.kind === 'timing_reply') {
				const { stamp, silence, fsync } = envelope.message;
				const rtts = [...(leadership.rtts.get(envelope.from) ?? []), leadership.lastStamp - stamp].slice(-RTTS_KEPT);
				leadership.rtts.set(envelope.from, rtts);
				leadership.samples.push({
					from: envelope.from,
					at: leadership.lastStamp,
					needed: Math.min(this.#configured() / TICK_MILLISECONDS, Math.max(4 * Math.min(...rtts), 2 * silence, 2 * fsync)),
				});
			}
		} else if (message.kind === 'tuned' && from.role === 'store') {
			this.#inEffect.set(member.epoch, message.electionMilliseconds);
		} else if (message.kind === 'append') {
			for (const payload of message.payloads) {
				this.#checkProposal(member, payload);
			}
		}
	}

	#checkProposal(member: ObservedMember, payload: Uint8Array): void {
		const command = decodeCommand(payload);
		if (command?.kind !== COMMAND_KIND.tune || command.origin.slot !== member.slot) {
			return;
		}
		const { boot, requestId } = command.origin;
		const name = `${member.slot} ${boot} ${requestId}`;
		const milliseconds = readUint32(command.body, 0);
		if (this.#proposals.has(name)) {
			return;
		}
		this.#proposals.add(name);
		if (milliseconds >= (this.#inEffect.get(member.epoch) ?? this.#configured())) {
			this.#checkIncrease(member, milliseconds);
			return;
		}
		this.lowered++;
		const { lastStamp, samples } = this.#leaderships.get(member.epoch) ?? { lastStamp: 0, samples: [] };
		for (const { from, at, needed } of samples) {
			verify(
				lastStamp - at < WAITING_TICKS || !this.#isVoter(from) || milliseconds >= TICK_MILLISECONDS * needed,
				'tuning is measured',
				() => `member ${member.slot} proposes an election timeout of ${milliseconds} ms, but the reply from member ${from} requires ${needed} ticks`,
			);
		}
	}

	#checkIncrease({ slot }: ObservedMember, milliseconds: number): void {
		verify(
			milliseconds <= this.#configured(),
			'tuning is measured',
			() => `member ${slot} proposes an election timeout of ${milliseconds} ms, which is longer than the configured one`,
		);
	}

	/** True if the member is a voter in both the latest membership and the previous one, because the leader may not have applied the latest. */
	#isVoter(slot: Slot): boolean {
		return this.#facts.history.slice(-2).every(({ voters }) => voters.includes(slot));
	}
}
