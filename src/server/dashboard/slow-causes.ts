/**
 * Finds the members with a slow network, a slow disk or too much work, and whether commits wait for them. It uses the leader's recent RTTs and each
 * member's fsync latency. Only outliers are reported: if all members are far apart, none is at fault.
 */

import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { readMetric } from '../../base/text/metric-lines.ts';
import type { LinkState, MemberRow, MemberState, SlowCause } from '../../protocol/interfaces/dashboard-state.ts';

const FSYNC_METRIC = 'etcd_disk_wal_fsync_duration_seconds';
/** The approximate window over which fsyncs are averaged. */
const WINDOW_MILLISECONDS = 5_000;
/** To be an outlier, a member's latency must reach the minimum below and be at least TIMES_BEST times that of the fastest member. */
const RTT_MILLISECONDS = 15;
const FSYNC_MILLISECONDS = 15;
const TIMES_BEST = 3;
/** A high RTT is blamed on the member's slow disk if the RTT is less than this multiple of its fsync latency. */
const FSYNCS_PER_RTT = 4;
/** An fsync or a probe wakes several threads. A latency below this multiple of the wait for a CPU is not blamed on the disk or the network. */
const CPU_WAITS_PER_LATENCY = 5;
/** A high RTT is blamed on a member that is at least this busy, if the RTT exceeds this multiple of the kernel's. */
const BUSY_SHARE = 0.5;
const TIMES_KERNEL_RTT = 2;
/** A member that waits this long for a CPU reads its sockets so late that delayed ACKs inflate the kernel's RTT too. */
export const STARVED_MILLISECONDS = 10;

interface FsyncSample {
	/** From performance.now(). */
	readonly at: number;
	readonly seconds: number;
	readonly count: number;
}

interface Measured {
	readonly member: string;
	readonly milliseconds: number;
}

export class SlowCauses {
	/** Each member's samples, oldest first. */
	readonly #fsyncs = new Map<string, readonly FsyncSample[]>();

	record({ id, metrics }: MemberState, at: number): void {
		const known = this.#fsyncs.get(id) ?? [];
		const sample = { at, seconds: readMetric(metrics, `${FSYNC_METRIC}_sum`) ?? 0, count: readMetric(metrics, `${FSYNC_METRIC}_count`) ?? 0 };
		// The counters reset when a member restarts.
		const before = known.filter((each) => each.count <= sample.count);
		const first = before.findLastIndex((each) => at - each.at >= WINDOW_MILLISECONDS);
		this.#fsyncs.set(id, [...before.slice(Math.max(0, first)), sample]);
	}

	/** Returns the causes, worst first. `busyOf` returns the utilization of a member's busiest thread. */
	find(members: readonly MemberRow[], busyOf: (id: string) => number = () => 0): readonly SlowCause[] {
		const leader = members.filter(({ isStale, state }) => !isStale && state?.role === 'leader').toSorted((a, b) => termOf(b) - termOf(a))[0];
		const links = (leader?.state?.links ?? []).filter(({ isUp, count }) => isUp && count > 0);
		const network = outliers(
			links.map((link) => ({ member: link.id, milliseconds: rttOf(link) })),
			RTT_MILLISECONDS,
		);
		const disks = outliers(
			members.filter(({ isStale }) => !isStale).flatMap(({ id }) => this.#meanFsync(id)),
			FSYNC_MILLISECONDS,
		);
		// A thread that is blocked on its disk cannot respond to probes, so the network is not to blame.
		const isDisk = ({ member, milliseconds }: Measured): boolean =>
			disks.some((disk) => disk.member === member && milliseconds < FSYNCS_PER_RTT * disk.milliseconds);
		const cpuMsOf = (id: string | undefined): number => CPU_WAITS_PER_LATENCY * (members.find((row) => row.id === id)?.state?.cpuWaitMs ?? 0);
		// The kernel acknowledges data without the member's help. A low RTT alone proves nothing, because it may be the RTT to a local proxy.
		const isLoad = ({ member, milliseconds }: Measured): boolean => {
			const { tcp, starvedMs } = links.find(({ id }) => id === member) ?? {};
			const row = members.find(({ id }) => id === member);
			const isThrottled = row?.state?.isShortOfCpu === true && row.state.isCpuThrottled;
			const isBusy = busyOf(member) >= BUSY_SHARE || row?.isStale === true || isThrottled;
			const isStarved = (starvedMs ?? row?.state?.cpuWaitMs ?? 0) >= STARVED_MILLISECONDS;
			return isStarved || (tcp?.rttMs != null && !tcp.isLossy && milliseconds > TIMES_KERNEL_RTT * tcp.rttMs && isBusy);
		};
		const causes: SlowCause[] = [
			...network
				.filter((each) => !isDisk(each) && each.milliseconds > cpuMsOf(each.member) + cpuMsOf(leader?.id))
				.map((each) => ({ ...each, cause: isLoad(each) ? ('load' as const) : ('network' as const) })),
			...disks.filter((each) => each.milliseconds > cpuMsOf(each.member)).map((each) => ({ ...each, cause: 'disk' as const })),
		];
		// The leader's own fsync is one vote like any other, so a quorum of followers also bypasses a slow leader.
		const voters = members.filter(({ learner }) => !learner);
		const isConnected = (id: string): boolean => id === leader?.id || links.some((link) => link.id === id && !link.isLate);
		const fast = voters.filter(({ id }) => isConnected(id) && !causes.some(({ member }) => member === id));
		const isBypassed = (member: string): boolean => 2 * fast.length > voters.length || !voters.some(({ id }) => id === member);
		return causes.map((each) => ({ ...each, isBypassed: isBypassed(each.member) })).sort((a, b) => b.milliseconds - a.milliseconds);
	}

	/** Returns the mean fsync latency of the last few seconds, or an empty array if there was no fsync. */
	#meanFsync(member: string): readonly Measured[] {
		const samples = this.#fsyncs.get(member) ?? [];
		const [first, last] = [samples[0], samples.at(-1)];
		const fsyncs = (last?.count ?? 0) - (first?.count ?? 0);
		if (first === undefined || last === undefined || fsyncs === 0) {
			return [];
		}
		return [{ member, milliseconds: (MILLISECONDS_PER_SECOND * (last.seconds - first.seconds)) / fsyncs }];
	}
}

/** One pending probe counts only as far as the kernel's RTT confirms it, because any short pause of either member delays a probe. */
function rttOf({ latest, unanswered, tcp }: LinkState): number {
	return Math.max(latest, Math.min(unanswered ?? 0, tcp?.rttMs ?? Number.POSITIVE_INFINITY));
}

function outliers(measured: readonly Measured[], least: number): readonly Measured[] {
	return measured.filter((each) => {
		const others = measured.filter(({ member }) => member !== each.member).map(({ milliseconds }) => milliseconds);
		const best = Math.min(...others, each.milliseconds);
		return each.milliseconds >= least && (others.length === 0 || each.milliseconds >= TIMES_BEST * best);
	});
}

function termOf({ state }: MemberRow): number {
	return state?.term ?? 0;
}
