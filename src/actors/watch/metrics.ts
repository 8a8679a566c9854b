/** The watch actor's metrics, under etcd's names. Each watch actor reports its own values, which are aggregated for the member. */
import { BUCKETS, Histogram } from '../../base/histogram.ts';
import { counter, gauge, histogram, type Metric } from '../../base/metric.ts';
import type { Clock } from '../../protocol/interfaces/clock.ts';

export interface WatchCounts {
	readonly streams: number;
	readonly watchers: number;
	/** Watchers that are not lagging. */
	readonly live: number;
	/** Events sent, counted once per watcher. */
	readonly events: number;
	/** Revisions that the store has announced but that have not been sent to the synced watchers. */
	readonly revisionsBehind: number;
	readonly oldestUndeliveredSeconds: number;
}

/** These metrics keep the names that etcd uses for its watch send loop. */
const PREFIX = 'etcd_debugging_server_watch_send_loop';
const OLDEST_HELP =
	"Age of the oldest event not yet delivered to a v3 watcher. Events in the connection's send buffer count as delivered. 0 if all watchers keep up.";

/** At this limit, every second sample in the older half is dropped. This bounds memory, at the cost of precision for old revisions. */
const SAMPLES_MAX = 1_024;
const SAMPLE_SECONDS = 1;

interface Sample {
	readonly revision: number;
	readonly seconds: number;
}

/** Samples the watch actor's latest visible revision about once per second. The samples are used to compute the age of undelivered events. */
export class RevisionTimes {
	#samples: Sample[] = [];

	record(revision: number, seconds: number): void {
		const last = this.#samples.at(-1);
		if (last !== undefined && (revision <= last.revision || seconds - last.seconds < SAMPLE_SECONDS)) {
			return;
		}
		if (this.#samples.length >= SAMPLES_MAX) {
			this.#samples = this.#samples.filter((_, i) => i % 2 === 0 || 2 * i >= SAMPLES_MAX);
		}
		this.#samples.push({ revision, seconds });
	}

	/** Returns the earliest sampled time at which the revision was visible, or null if it is newer than the last sample. */
	visibleAt(revision: number): number | null {
		return this.#samples.find((sample) => sample.revision >= revision)?.seconds ?? null;
	}
}

export class WatchMeter {
	readonly #clock: Clock;
	readonly #events = new Histogram(BUCKETS.from1msTo8s);
	readonly #perEvent = new Histogram(BUCKETS.from1msTo8s);
	readonly #control = new Histogram(BUCKETS.from1msTo8s);
	readonly #progress = new Histogram(BUCKETS.from1msTo8s);

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** Times `work`, which returns the number of events that it sent, counted once per watcher. */
	sendEvents(work: () => number): void {
		const began = this.#clock();
		const events = work();
		const seconds = this.#clock() - began;
		this.#events.observe(seconds);
		if (events > 0) {
			this.#perEvent.observe(seconds / events);
		}
	}

	/** Times the creation or cancellation of a watcher. */
	timeControl(work: () => void): void {
		this.#time(this.#control, work);
	}

	reportProgress(work: () => void): void {
		this.#time(this.#progress, work);
	}

	metrics({ streams, watchers, live, events, revisionsBehind, oldestUndeliveredSeconds }: WatchCounts): readonly Metric[] {
		return [
			gauge('etcd_debugging_mvcc_watch_stream_total', 'Open watch streams.', streams),
			gauge('etcd_debugging_mvcc_watcher_total', 'Open watchers.', watchers),
			gauge('etcd_debugging_mvcc_slow_watcher_total', 'Unsynced watchers, which are still catching up.', watchers - live),
			counter('etcd_debugging_mvcc_events_total', 'Events sent to watchers.', events),
			gauge('etcd_debugging_mvcc_pending_events_total', 'Revisions not yet sent to synced watchers.', revisionsBehind),
			gauge('quorate_watch_oldest_undelivered_event_age_seconds', OLDEST_HELP, oldestUndeliveredSeconds, 'max'),
			histogram(`${PREFIX}_watch_stream_duration_seconds`, 'Time to encode the events of a key range for all its watchers.', this.#events),
			histogram(`${PREFIX}_watch_stream_duration_per_event_seconds`, 'Time to encode events, per event and watcher.', this.#perEvent),
			histogram(`${PREFIX}_control_stream_duration_seconds`, 'Time to create or cancel watchers.', this.#control),
			histogram(`${PREFIX}_progress_duration_seconds`, 'Time to find watchers that are due a progress notification.', this.#progress),
		];
	}

	#time(histogramOf: Histogram, work: () => void): void {
		const began = this.#clock();
		work();
		histogramOf.observe(this.#clock() - began);
	}
}
