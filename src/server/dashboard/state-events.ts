/**
 * Encodes each cluster state as a server-sent event, once for all dashboards with the same permissions. A dashboard that received the previous state
 * gets a delta of the large fields, and other dashboards get the full state. src/status/stream-state.ts applies the deltas.
 */
import type { ClusterEvent, ClusterState, MemberState, ReportedState } from '../../protocol/interfaces/dashboard-state.ts';

/** The last state that was sent to a dashboard, and the encoder that produced it. */
export interface LastSent {
	readonly by: StateEvents;
	readonly state: ClusterState;
}

export class StateEvents {
	readonly #shown: (state: ClusterState) => ClusterState;
	#state: ClusterState | null = null;
	#before: ClusterState | null = null;
	#whole: Buffer | null = null;
	#changes: Buffer | null = null;

	constructor(shown: (state: ClusterState) => ClusterState) {
		this.#shown = shown;
	}

	/** `state` must be the same as in the previous call, or newer. */
	eventOf(state: ClusterState, lastSent: LastSent | null): Buffer {
		if (this.#state !== state) {
			this.#before = this.#state;
			this.#state = state;
			this.#whole = null;
			this.#changes = null;
		}
		const before = this.#before;
		if (before === null || lastSent?.by !== this || lastSent.state !== before) {
			this.#whole ??= encode({ ...this.#shown(state), isWhole: true });
			return this.#whole;
		}
		this.#changes ??= encode(changesOf(this.#shown(before), this.#shown(state)));
		return this.#changes;
	}
}

function encode(event: ClusterEvent): Buffer {
	return Buffer.from(`data: ${JSON.stringify(event)}\n\n`);
}

export function changesOf(before: ClusterState, now: ClusterState): ClusterEvent {
	const members = now.members.map((row) => {
		const known = before.members.find(({ id }) => id === row.id)?.state ?? null;
		return row.state === null || known === null ? row : { ...row, state: changesOfMember(known, row.state) };
	});
	return { ...now, members, isWhole: false };
}

function changesOfMember(before: MemberState, now: MemberState): ReportedState {
	const { elections, slow, ...others } = now;
	return {
		...others,
		...(isSame(before.elections, elections) ? {} : { elections }),
		...(isSame(before.slow, slow) ? {} : { slow }),
		metrics: changedLines(before.metrics, now.metrics),
	};
}

function isSame(a: unknown, b: unknown): boolean {
	return a === b || JSON.stringify(a) === JSON.stringify(b);
}

/** Returns the metric lines that are new or changed. A removed line is returned with the value 0, which never occurs in a report. */
function changedLines(before: readonly string[], now: readonly string[]): readonly string[] {
	if (before === now) {
		return [];
	}
	// Fast path: the same samples in the same order.
	if (before.length === now.length && now.every((line, i) => line === before[i] || nameOf(line) === nameOf(before[i] as string))) {
		return now.filter((line, i) => line !== before[i]);
	}
	const [known, current] = [new Set(before), new Set(now)];
	const changed = now.filter((line) => !known.has(line));
	const names = new Set(changed.map(nameOf));
	const removed = before.filter((line) => !current.has(line) && !names.has(nameOf(line)));
	return [...changed, ...removed.map((line) => `${nameOf(line)} 0`)];
}

function nameOf(line: string): string {
	return line.slice(0, line.lastIndexOf(' '));
}
