/** Reads the utilization of a quorate member's actors from its /metrics, to show which actor is the bottleneck of a row. etcd has no equivalent. */
const TIMEOUT_MS = 5_000;
const LINE = /^quorate_actor_busy_seconds_total\{actor="([^"]+)"[^}]*\} (\S+)$/;

/** Busy seconds since the member started, by actor. The key is the role and the worker ID, as in `api/0`. */
export type BusySeconds = ReadonlyMap<string, number>;
/** Utilization by actor, as a fraction of one thread from 0 to 1. */
export type Saturation = Readonly<Record<string, number>>;

/** `endpoint` is the host:port of the member's client URL. */
export async function readBusy(endpoint: string): Promise<BusySeconds> {
	const response = await fetch(`http://${endpoint}/metrics`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
	return parseBusy(await response.text());
}

export function parseBusy(page: string): BusySeconds {
	const busy = new Map<string, number>();
	for (const line of page.split('\n')) {
		const [, actor, seconds] = LINE.exec(line) ?? [];
		if (actor !== undefined) {
			busy.set(actor, Number(seconds));
		}
	}
	return busy;
}

/** Clamps at zero, because the counters are reset if the member restarts between the two samples. */
export function saturation(before: BusySeconds, after: BusySeconds, seconds: number): Saturation {
	return Object.fromEntries([...after].map(([actor, until]) => [actor, Math.max(0, until - (before.get(actor) ?? 0)) / seconds]));
}

/** Formats the utilization in percent of a thread, busiest actor first. Nearly idle actors are omitted. */
export function describeSaturation(shares: Saturation): string {
	const shown = Object.entries(shares).filter(([, share]) => share >= 0.005);
	return shown
		.sort(([, a], [, b]) => b - a)
		.map(([actor, share]) => `${actor} ${(share * 100).toFixed(0)} %`)
		.join('  ');
}
