/** Turns the counters of a member's actor threads (runtime/threads/load-meter.ts) into their load over the last few seconds. */
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { type Address, ROLES, threadName } from '../../config/settings/roles.ts';
import type { LoadState, ThreadState } from '../../protocol/interfaces/dashboard-state.ts';
import { SampleWindow } from './sample-window.ts';

/** Seconds since startup, keyed by the counter and the thread or actor, as in `thread_busy raft/0`. */
type Counters = ReadonlyMap<string, number>;

const COUNTER = /^quorate_((?:thread|actor)_(?:busy|idle|cpu|cpu_wait))_seconds_total\{(?:thread|actor)="([^"]+)".*\} (\S+)$/gm;
const THREAD_BUSY = 'thread_busy ';

export class ThreadLoads {
	readonly #window = new SampleWindow<Counters>();

	/** `page` is the member's metrics page, and `now` is from performance.now(). Returns null for the first sample. */
	sample(page: string, now: number): Pick<LoadState, 'seconds' | 'threads'> | null {
		const counters: Counters = new Map([...page.matchAll(COUNTER)].map(([, counter, of, value]) => [`${counter} ${of}`, Number(value)]));
		const first = this.#window.add(counters, now);
		if (first === null) {
			return null;
		}
		const labels = [...counters.keys()].filter((key) => key.startsWith(THREAD_BUSY)).map((key) => key.slice(THREAD_BUSY.length));
		return { seconds: (now - first.at) / MILLISECONDS_PER_SECOND, threads: labels.map((label) => loadOf(label, first.value, counters)) };
	}
}

/** Divides by the thread's own elapsed time, because a saturated thread is late to report its counters. */
function loadOf(label: string, before: Counters, after: Counters): ThreadState {
	const increase = (key: string): number => (after.get(key) ?? 0) - (before.get(key) ?? 0);
	const elapsed = increase(`thread_busy ${label}`) + increase(`thread_idle ${label}`);
	const shareOf = (key: string): number => (elapsed > 0 ? Math.round(1_000 * Math.min(1, increase(key) / elapsed)) / 1_000 : 0);
	const shareIfReported = (key: string): number | null => (after.has(key) ? shareOf(key) : null);
	const actors = label.split('+');
	return {
		name: threadName(actors.flatMap(addressOf)),
		actors: actors.map((name) => ({ name, busy: shareOf(`actor_busy ${name}`) })),
		busy: shareOf(`thread_busy ${label}`),
		working: shareIfReported(`thread_cpu ${label}`),
		waitingForCpu: shareIfReported(`thread_cpu_wait ${label}`),
	};
}

function addressOf(actor: string): readonly Address[] {
	const [name, workerId] = actor.split('/');
	return ROLES.filter((role) => role === name).map((role) => ({ role, workerId: Number(workerId) }));
}
