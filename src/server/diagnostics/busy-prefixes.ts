/**
 * Finds the hottest key prefixes by sampling KV calls. Sampling runs only while `counts` is being polled. During that time, the sampler replaces each
 * method's call observer and forwards every call to the observer that it replaced.
 */

import type { CallMeter, CallObserver, EndedCall } from '../../base/call-meter.ts';
import type { PrefixState } from '../../protocol/interfaces/dashboard-state.ts';
import type { PrefixCounts } from '../../protocol/thread-messages.ts';
import type { MeteredMethod } from '../grpc/call-metrics.ts';
import { decoded } from '../grpc/service-context.ts';
import { RPCS, type RpcPath } from '../rpc-table.ts';

const SAMPLES_PER_SECOND = 200;
/** The decay factor applied to the counts each second. */
const DECAY = 0.8;
/** Prefixes whose count decays below this are dropped. */
const COUNT_MIN = 0.2;
const PREFIXES_MAX = 1_000;
const REPORTED_MAX = 10;
/** Sampling stops after this many seconds without a poll. */
const IDLE_TIMEOUT_SECONDS = 5;
const KEY_BYTES_MAX = 128;
const FOLDERS = 2;
const TEXT = new TextDecoder();
const READ: RpcPath = '/etcdserverpb.KV/Range';

interface Counts {
	reads: number;
	writes: number;
}

export class BusyPrefixes implements CallObserver {
	readonly #paths = new Map<CallMeter, RpcPath>();
	readonly #counts = new Map<string, Counts>();
	#next: CallObserver | null = null;
	#samples = 0;
	/** Seconds until sampling stops, or 0 while it is off. */
	#secondsLeft = 0;

	/** Must be called after all other observers have been installed. */
	watch(methods: readonly MeteredMethod[]): void {
		for (const { path, meter } of methods) {
			this.#paths.set(meter, path);
		}
	}

	get floorSeconds(): number {
		return this.#next?.floorSeconds ?? Number.POSITIVE_INFINITY;
	}

	get samples(): number {
		return this.#samples + (this.#next?.samples ?? 0);
	}

	/** Called once per second. */
	tick(): void {
		if (this.#secondsLeft === 0) {
			return;
		}
		this.#secondsLeft -= 1;
		this.#samples = SAMPLES_PER_SECOND;
		for (const [prefix, counts] of this.#counts) {
			counts.reads *= DECAY;
			counts.writes *= DECAY;
			if (counts.reads + counts.writes < COUNT_MIN) {
				this.#counts.delete(prefix);
			}
		}
		if (this.#secondsLeft === 0) {
			this.#uninstall();
		}
	}

	/** Returns the counts, and starts or extends sampling. */
	counts(): PrefixCounts {
		if (this.#secondsLeft === 0) {
			this.#install();
		}
		this.#secondsLeft = IDLE_TIMEOUT_SECONDS;
		return this.#counts;
	}

	ended(meter: CallMeter, request: Uint8Array, call: EndedCall): void {
		this.#next?.ended(meter, request, call);
		const path = this.#paths.get(meter);
		if (this.#samples === 0 || path === undefined || !path.startsWith('/etcdserverpb.KV/')) {
			return;
		}
		this.#samples -= 1;
		const find = RPCS[path].keys;
		const key = find === undefined ? null : decoded(() => find(request))?.[0]?.key;
		if (key) {
			this.#count(prefixOf(TEXT.decode(key.subarray(0, KEY_BYTES_MAX))), path === READ);
		}
	}

	#count(prefix: string, isRead: boolean): void {
		let counts = this.#counts.get(prefix);
		if (counts === undefined) {
			if (this.#counts.size >= PREFIXES_MAX) {
				return;
			}
			counts = { reads: 0, writes: 0 };
			this.#counts.set(prefix, counts);
		}
		counts[isRead ? 'reads' : 'writes'] += 1;
	}

	#install(): void {
		this.#samples = SAMPLES_PER_SECOND;
		for (const meter of this.#paths.keys()) {
			this.#next = meter.watch;
			meter.watch = this;
		}
	}

	#uninstall(): void {
		this.#samples = 0;
		this.#counts.clear();
		for (const meter of this.#paths.keys()) {
			meter.watch = this.#next;
		}
	}
}

/** Merges the counts of all API workers and returns the busiest prefixes first. */
export function busiestPrefixes(workers: readonly PrefixCounts[]): readonly PrefixState[] {
	const totals = new Map<string, Counts>();
	for (const [prefix, counts] of workers.flatMap((each) => [...each])) {
		const total = totals.get(prefix) ?? { reads: 0, writes: 0 };
		totals.set(prefix, { reads: total.reads + counts.reads, writes: total.writes + counts.writes });
	}
	const all = [...totals];
	const reads = Math.max(1, sumOf(all.map(([, counts]) => counts.reads)));
	const writes = Math.max(1, sumOf(all.map(([, counts]) => counts.writes)));
	return all
		.sort(([, a], [, b]) => b.reads + b.writes - a.reads - a.writes)
		.slice(0, REPORTED_MAX)
		.map(([prefix, counts]) => ({ prefix, reads: shareOf(counts.reads, reads), writes: shareOf(counts.writes, writes) }));
}

/** Returns up to two leading path segments of the key. If it has none, returns the key through its first ':', '.', '_' or '-'. */
export function prefixOf(key: string): string {
	let end = 0;
	for (let folder = key.startsWith('/') ? -1 : 0; folder < FOLDERS; folder++) {
		const slash = key.indexOf('/', end);
		if (slash === -1) {
			break;
		}
		end = slash + 1;
	}
	return end > 1 ? key.slice(0, end) : (/^\/?[^:._-]+[:._-]/.exec(key)?.[0] ?? key);
}

function sumOf(values: readonly number[]): number {
	return values.reduce((sum, value) => sum + value, 0);
}

/** Rounds the share to keep the status report small, because the report is sent every second. */
function shareOf(part: number, whole: number): number {
	return Number((part / whole).toFixed(3));
}
