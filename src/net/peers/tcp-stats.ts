/** Adds up the kernel's statistics of the connections to one peer, and estimates the recent packet loss. */
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { counter, gauge, type Metric } from '../../base/metric.ts';
import type { LatencyStats } from '../../protocol/messages.ts';
import type { TcpInfo } from '../tcp-options.ts';

const COUNTERS = ['sent', 'retransmitted', 'spurious'] as const;
type Counters = Record<(typeof COUNTERS)[number], number>;

const STEP_MILLISECONDS = 5_000;
const STEPS_MAX = 12;
const LOSSY_SHARE = 0.01;
/** A short outage also causes retransmissions, but in fewer steps. */
const LOSSY_STEPS_MIN = 4;
/** A link counts as repaired after this many steps without a loss, if its earlier loss rate predicts at least REPAIRED_LOSSES_MIN losses in them. */
const REPAIRED_STEPS_MIN = 2;
const REPAIRED_LOSSES_MIN = 5;

export class TcpMeter<Connection extends object> {
	readonly #read: (connection: Connection) => TcpInfo | null;
	readonly #previous = new WeakMap<Connection, Counters>();
	readonly #totals: Counters = { sent: 0, retransmitted: 0, spurious: 0 };
	/** The last minute, oldest first. */
	#steps: readonly (Counters & { readonly hasLowRto: boolean })[] = [];
	#sampledAt = Number.NEGATIVE_INFINITY;

	constructor(read: (connection: Connection) => TcpInfo | null) {
		this.#read = read;
	}

	/** `now` is from performance.now(). A null stands for a link that is down. */
	maybeSample(now: number, connections: readonly (Connection | null)[]): void {
		if (now - this.#sampledAt < STEP_MILLISECONDS) {
			return;
		}
		this.#sampledAt = now;
		const step = { sent: 0, retransmitted: 0, spurious: 0, hasLowRto: false };
		for (const connection of connections.filter((each) => each !== null)) {
			const info = this.#read(connection);
			if (info !== null) {
				for (const name of COUNTERS) {
					const increase = (info[name] - (this.#previous.get(connection)?.[name] ?? 0)) >>> 0;
					step[name] += increase;
					this.#totals[name] += increase;
				}
				step.hasLowRto ||= info.hasLowRto;
				this.#previous.set(connection, info);
			}
		}
		this.#steps = [...this.#steps, step].slice(-STEPS_MAX);
	}

	/** The RTT is that of `connection`. Returns nothing if the kernel has never reported statistics. */
	figures(connection: Connection | null): Pick<LatencyStats, 'tcp'> {
		if (this.#totals.sent === 0) {
			return {};
		}
		const sum = (name: keyof Counters): number => this.#steps.reduce((total, step) => total + step[name], 0);
		// Jitter and delayed ACKs cause spurious retransmissions on a link that loses nothing.
		const lossShare = Math.max(0, sum('retransmitted') - sum('spurious')) / Math.max(1, sum('sent'));
		const lossySteps = this.#steps.filter(({ retransmitted, spurious }) => retransmitted > spurious).length;
		const clean = this.#steps.slice(this.#steps.findLastIndex(({ retransmitted, spurious }) => retransmitted > spurious) + 1);
		const isRepaired = clean.length >= REPAIRED_STEPS_MIN && lossShare * clean.reduce((total, { sent }) => total + sent, 0) >= REPAIRED_LOSSES_MIN;
		const isLossy = lossShare >= LOSSY_SHARE && lossySteps >= LOSSY_STEPS_MIN && !isRepaired;
		const rttMs = connection === null ? null : (this.#read(connection)?.rttMs ?? null);
		return { tcp: { ...this.#totals, rttMs, lossShare, isLossy, hasLowRto: this.#steps.some(({ hasLowRto }) => hasLowRto) } };
	}
}

export function tcpMetrics(members: readonly Pick<LatencyStats, 'id' | 'tcp'>[]): readonly Metric[] {
	const each = (field: keyof Counters | 'rttMs', divisor = 1) =>
		members.flatMap(({ id, tcp }) => {
			const value = tcp?.[field] ?? null;
			return value === null ? [] : [{ labels: { To: id }, value: value / divisor }];
		});
	const spuriousHelp = 'Retransmitted segments that the peer had already received. The other retransmissions indicate packet loss.';
	const rttHelp = "The kernel's smoothed RTT to a peer, or to a proxy in between. It includes delayed ACKs, but does not wait for a busy peer.";
	return [
		counter('quorate_peer_tcp_sent_segments_total', 'TCP data segments sent on the Raft streams to a peer. Linux only.', each('sent')),
		counter('quorate_peer_tcp_retransmitted_segments_total', 'TCP segments retransmitted on the Raft streams to a peer.', each('retransmitted')),
		counter('quorate_peer_tcp_spurious_retransmissions_total', spuriousHelp, each('spurious')),
		gauge('quorate_peer_tcp_round_trip_seconds', rttHelp, each('rttMs', MILLISECONDS_PER_SECOND)),
	];
}
