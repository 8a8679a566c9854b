/**
 * Detects a client that floods a member. A flood requires that one client sends most of the requests, and that the member has a saturated thread or
 * many pending writes. Neither a high request rate alone nor load spread over many clients counts as a flood.
 */

import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import type { MemberRow, MemberState } from '../../protocol/interfaces/dashboard-state.ts';

export interface Flood {
	readonly member: string;
	readonly address: string;
	readonly perSecond: number;
	/** The combined rate of the busiest clients. */
	readonly allPerSecond: number;
	/** The utilization of the busiest thread, from 0 to 1. */
	readonly busy: number;
	/** The mean number of pending writes. */
	readonly pending: number;
}

interface Sample {
	/** From performance.now(). */
	readonly at: number;
	readonly load: MemberState['load'];
	/** The number of pending writes. Because of batching, it jumps between zero and several hundred. */
	readonly pending: number;
	/** The summed latency of all gRPC writes, in seconds. Its increase per second equals the mean number of pending writes (Little's law). */
	readonly waited: number;
}

const WINDOW_MILLISECONDS = 5_000;
const SPAN_MILLISECONDS_MIN = 1_500;
const AGE_MILLISECONDS_MAX = 10_000;
/** BUSY_MIN and PENDING_MIN have hysteresis: the alert fires at `begins`, and clears only below `goesOn`. */
const BUSY_MIN = { begins: 0.85, goesOn: 0.5 } as const;
const SHARE_MIN = 0.75;
const PENDING = 'etcd_server_proposals_pending ';
const WAITED = /^grpc_server_handling_seconds_sum\{.*grpc_method="(?:Put|Txn|DeleteRange)".*\} (\S+)$/;
const PENDING_MIN = { begins: 64, goesOn: 16 } as const;
const REQUESTS_PER_SECOND_MIN = 200;

export class Floods {
	/** Each member's samples, oldest first. */
	readonly #samples = new Map<string, readonly Sample[]>();
	/** The members that were flooded at the last check. The lower `goesOn` thresholds apply to them. */
	#flooded: ReadonlySet<string> = new Set();

	record({ id, load, metrics }: MemberState, at: number): void {
		const known = (this.#samples.get(id) ?? []).filter((sample) => at - sample.at <= WINDOW_MILLISECONDS);
		const pending = Number(metrics.find((line) => line.startsWith(PENDING))?.slice(PENDING.length) ?? 0);
		const waited = metrics.reduce((sum, line) => sum + Number(WAITED.exec(line)?.[1] ?? 0), 0);
		this.#samples.set(id, [...known, { at, load, pending, waited }]);
	}

	find(members: readonly MemberRow[]): readonly Flood[] {
		const floods = members.flatMap(({ id, ageMs, state }): readonly Flood[] => {
			const [first] = state?.callers ?? [];
			const allPerSecond = Math.round((state?.callers ?? []).reduce((sum, { perSecond }) => sum + perSecond, 0));
			// A flooded member is slow to report, so reports up to AGE_MILLISECONDS_MAX old are accepted.
			if (ageMs > AGE_MILLISECONDS_MAX || first === undefined || first.perSecond < Math.max(REQUESTS_PER_SECOND_MIN, SHARE_MIN * allPerSecond)) {
				return [];
			}
			// A burst of a few seconds is no flood, so the member must also have found a bottleneck.
			const busy = state?.load?.bottleneck === null ? 0 : this.busyOf(id);
			const pending = this.#pendingOf(id);
			const phase = this.#flooded.has(id) ? 'goesOn' : 'begins';
			return busy < BUSY_MIN[phase] && pending < PENDING_MIN[phase] ? [] : [{ member: id, ...first, allPerSecond, busy, pending }];
		});
		this.#flooded = new Set(floods.map(({ member }) => member));
		return floods;
	}

	/** Returns the mean number of pending writes: the sampled mean or the estimate from `waited`, whichever is higher. Samples can miss bursts. */
	#pendingOf(member: string): number {
		const samples = this.#samples.get(member) ?? [];
		const seen = samples.reduce((sum, sample) => sum + sample.pending, 0) / Math.max(1, samples.length);
		const span = this.#spanOf(member);
		return Math.round(Math.max(seen, span === null ? 0 : (span.last.waited - span.first.waited) / span.seconds));
	}

	/** The recent utilization of the member's busiest thread, from 0 to 1. Waiting for the disk does not count, because a WAL is always waiting. */
	busyOf(member: string): number {
		const load = this.#samples.get(member)?.at(-1)?.load;
		const shares = load?.threads.map(({ busy, working, waitingForCpu }) => (working === null ? busy : working + (waitingForCpu ?? 0)));
		return Math.min(1, Math.max(0, ...(shares ?? [])));
	}

	#spanOf(member: string): { readonly first: Sample; readonly last: Sample; readonly seconds: number } | null {
		const samples = this.#samples.get(member) ?? [];
		const [first, last] = [samples[0], samples.at(-1)];
		if (first === undefined || last === undefined || last.at - first.at < SPAN_MILLISECONDS_MIN) {
			return null;
		}
		return { first, last, seconds: (last.at - first.at) / MILLISECONDS_PER_SECOND };
	}
}
