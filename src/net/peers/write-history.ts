/**
 * The history of each member's client writes for the last hour and day. A member sends the totals of its own writes to its peers, which keep a copy.
 * The history is in memory, so it would otherwise be lost with the very member whose failure an operator is investigating.
 */
import type { RttHistory, RttSeries } from '../../protocol/messages.ts';
import { addWrites, NO_WRITES, type WriteHistory, type WriteSeries, type WriteStep, type WriteTotals } from '../../protocol/write-history.ts';
import { DAY_HISTORY, HOUR_HISTORY, roundDuration, type StepOptions, TimeSteps } from './time-steps.ts';

/** The totals are sent this long after a write, so an idle member sends nothing. A member that dies loses the writes of this last interval. */
const SEND_MILLISECONDS = 3_000;

export interface WriteHistoryPorts {
	/** Returns milliseconds on a monotonic clock. */
	readonly now: () => number;
	readonly sendToPeers: (totals: WriteTotals) => void;
}

type Recorders = Readonly<Record<keyof WriteHistory, WriteRecorder>>;

export class WriteHistories {
	readonly #selfId: string;
	readonly #ports: WriteHistoryPorts;
	/** Keyed by member ID. */
	readonly #members = new Map<string, Recorders>();
	#unsent = NO_WRITES;
	#timer: NodeJS.Timeout | null = null;

	constructor(selfId: string, ports: WriteHistoryPorts) {
		this.#selfId = selfId;
		this.#ports = ports;
		// The member's own history begins at startup, which distinguishes a period without writes from a period that only the peers' copies cover.
		this.note(selfId, NO_WRITES);
	}

	noteOwn(totals: WriteTotals): void {
		this.note(this.#selfId, totals);
		this.#unsent = addWrites(this.#unsent, totals);
		this.#timer ??= setTimeout(() => {
			this.#ports.sendToPeers(this.#unsent);
			this.#unsent = NO_WRITES;
			this.#timer = null;
		}, SEND_MILLISECONDS).unref();
	}

	/** The totals are dated by their arrival, so the members' clocks need not agree. */
	note(id: string, totals: WriteTotals): void {
		const { hour, day } = this.#members.getOrInsertComputed(id, () => ({
			hour: new WriteRecorder(HOUR_HISTORY),
			day: new WriteRecorder(DAY_HISTORY),
		}));
		const now = this.#ports.now();
		hour.note(now, totals);
		day.note(now, totals);
	}

	/** Adds the writes to the peers' RTT histories, and puts a row for this member before them. */
	withRtts(peers: readonly RttHistory[]): readonly RttHistory[] {
		const now = this.#ports.now();
		const noRtts = ({ stepMilliseconds }: StepOptions): RttSeries => ({ stepMilliseconds, sinceNewest: 0, medians: [], maxima: [] });
		const own = { id: this.#selfId, hour: noRtts(HOUR_HISTORY), day: noRtts(DAY_HISTORY), clock: Date.now() };
		return [own, ...peers].map((row) => {
			const recorders = this.#members.get(row.id);
			return recorders === undefined ? row : { ...row, writes: { hour: recorders.hour.series(now), day: recorders.day.series(now) } };
		});
	}

	forget(id: string): void {
		this.#members.delete(id);
	}
}

class WriteRecorder {
	readonly #steps: TimeSteps<WriteStep | null>;
	#current = NO_WRITES;

	constructor(options: StepOptions) {
		this.#steps = new TimeSteps(options, () => {
			const step = stepOf(this.#current);
			this.#current = NO_WRITES;
			return step;
		});
	}

	note(at: number, totals: WriteTotals): void {
		this.#steps.moveTo(at);
		this.#current = addWrites(this.#current, totals);
	}

	series(now: number): WriteSeries {
		const { completed, ...timing } = this.#steps.read(now);
		return { ...timing, steps: [...completed, stepOf(this.#current)] };
	}
}

function stepOf({ count, sumMilliseconds, maximumMilliseconds, failures }: WriteTotals): WriteStep | null {
	return count + failures === 0 ? null : [count, roundDuration(sumMilliseconds), roundDuration(maximumMilliseconds), failures];
}
