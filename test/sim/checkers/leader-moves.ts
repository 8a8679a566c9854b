/**
 * Checks that leadership moves only for a good reason. An automatic transfer respects the priorities, the target's probation, the minimum tenure and a
 * manual transfer. A follower campaigns before its election timeout only if it could not redial the leader, or if another member campaigned first.
 */
import type { Slot } from '../../../src/base/brand.ts';
import type { Address } from '../../../src/config/settings/roles.ts';
import { decodeEnvelope } from '../../../src/protocol/peer-codec.ts';
import { decodeReport } from '../../../src/protocol/placement-codec.ts';
import type { AnyMessage } from '../../../src/protocol/routes.ts';
import type { PlacementReport, StartedTransfer } from '../../../src/raft/placement/report.ts';
import { priorityOf } from '../draw-plan.ts';
import { NoopObserver, type ObservedMember } from '../observer.ts';
import type { Plan } from '../plan.ts';
import { SECOND } from '../timeline.ts';
import { verify } from '../verdict.ts';

const PROPERTY = 'leader moves';
/** The documented times, reduced by the largest clock drift and by the length of a report interval. */
const PROBATION = 2.5 * SECOND;
const PROBATION_AFTER_RESTART = 20 * SECOND;
const LATENCY_TENURE = 20 * SECOND;
const HOLD_SHARE = 0.6;

/** What one process has been sent since its Raft core started. */
class ProcessHistory {
	role = 'follower';
	term = 0;
	leader = 0;
	roleSince = 0;
	isChosenManually = false;
	hasCauseToCampaign = false;
	lastTransfer = '';
	/** The members that the process knows of. It keeps no history of others, such as a member whose addition it has not applied yet. */
	members: readonly Slot[] = [];
	/** The time of the first healthy report from each process of each other member. */
	readonly boots = new Map<Slot, Map<number, number>>();
}

export class LeaderMoves extends NoopObserver {
	automatic = 0;
	earlyCampaigns = 0;
	readonly #world: () => { readonly plan: Plan; readonly timeline: { readonly now: number } };
	readonly #processes = new Map<number, ProcessHistory>();

	constructor(world: () => { readonly plan: Plan; readonly timeline: { readonly now: number } }) {
		super();
		this.#world = world;
	}

	override onMessage({ slot, epoch }: ObservedMember, _from: Address, to: string, message: AnyMessage): void {
		const history = this.#processes.get(epoch) ?? new ProcessHistory();
		this.#processes.set(epoch, history);
		if (message.kind === 'role_changed' && to === 'peer/0') {
			if (message.role === 'pre_candidate' && history.role === 'follower' && history.leader !== 0) {
				this.#checkCampaign(slot, history, message.silence);
			}
			const { role, term, leader } = message;
			Object.assign(history, { role, term, leader, roleSince: this.#world().timeline.now, isChosenManually: false });
		} else if (message.kind === 'members_changed') {
			history.members = message.members.map((member) => member.slot);
		} else if (message.kind === 'unreachable') {
			history.hasCauseToCampaign = true;
		} else if (message.kind === 'received') {
			this.#onReceived(slot, history, message);
		} else if (message.kind === 'send_report') {
			const transfer = decodeReport(message.bytes)?.transfer ?? null;
			if (transfer !== null && JSON.stringify(transfer) !== history.lastTransfer) {
				history.lastTransfer = JSON.stringify(transfer);
				this.#checkTransfer(slot, history, transfer);
			}
		}
	}

	#onReceived(slot: Slot, history: ProcessHistory, { from, bytes }: { readonly from: Slot; readonly bytes: Uint8Array }): void {
		const report: PlacementReport | null = decodeReport(bytes);
		if (report === null) {
			history.hasCauseToCampaign ||= decodeEnvelope(bytes)?.message.kind === 'pre_vote_request';
			return;
		}
		const boots = history.boots.get(from) ?? new Map<number, number>();
		history.boots.set(from, boots);
		if (report.isHealthy && !boots.has(report.boot) && history.members.includes(from)) {
			boots.set(report.boot, this.#world().timeline.now);
		}
		const { transfer } = report;
		history.isChosenManually ||=
			history.role === 'leader' && transfer?.reason === 'manual' && transfer.to === slot && transfer.term + 1 === history.term;
	}

	#checkCampaign(slot: Slot, history: ProcessHistory, silence: number): void {
		const { plan } = this.#world();
		// With automatic tuning, the timeout varies, and tuning-is-measured.ts checks it.
		if (!plan.tunes && silence < plan.electionTicks) {
			this.earlyCampaigns++;
			verify(history.hasCauseToCampaign, PROPERTY, () => `member ${slot} campaigns after ${silence} ticks, although it can reach the leader`);
		}
	}

	#checkTransfer(slot: Slot, history: ProcessHistory, { to, reason }: StartedTransfer): void {
		if (reason !== 'priority' && reason !== 'latency') {
			return;
		}
		this.automatic++;
		const { plan, timeline } = this.#world();
		const check = (isRight: boolean, fault: string): void =>
			verify(isRight, PROPERTY, () => `member ${slot} hands over to ${to} for ${reason}, ${fault}`);
		const [own, other] = [priorityOf(plan, slot), priorityOf(plan, to)];
		const tenure = timeline.now - history.roleSince;
		check(reason === 'priority' ? other > own : other === own, `but their priorities are ${own} and ${other}`);
		check(reason === 'priority' || (plan.leadership.isAutomatic && tenure >= LATENCY_TENURE), `after only ${tenure} us as leader`);
		check(!history.isChosenManually || tenure >= HOLD_SHARE * plan.leadership.holdMicroseconds, `${tenure} us after a manual transfer`);
		const starts = [...(history.boots.get(to)?.values() ?? [])];
		const known = timeline.now - (starts.at(-1) ?? 0);
		check(
			own === 0 || known >= (starts.length > 1 ? PROBATION_AFTER_RESTART : PROBATION),
			`${known} us after its process ${starts.length} first reported`,
		);
	}
}
