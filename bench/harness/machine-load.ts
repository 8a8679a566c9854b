/** Measures how busy the machine's cores are during a step. On a saturated machine, latency is mostly the wait for a core. */
import { readFileSync } from 'node:fs';
import type { Sample } from './sample.ts';
import type { Session, Timing } from './session.ts';

export interface SampleWithLoad extends Sample {
	/** The share of all cores' time that was not idle. */
	readonly busyPercent: number;
}

export async function measureWithLoad(session: Session, load: string, timing: Timing): Promise<SampleWithLoad> {
	const read = (): string => readFileSync('/proc/stat', 'utf8');
	let before = '';
	let after: string | null = null;
	const sample = await session.measure(load, timing, () => {
		before = read();
		// `measure` returns only after the last response and a sync of the disk, which would count as idle time.
		setTimeout(() => {
			after = read();
		}, timing.seconds * 1_000).unref();
	});
	return { ...sample, busyPercent: busyPercent({ before, after: after ?? read() }) };
}

/** Compares two readings of /proc/stat. Time that the hypervisor stole counts as busy, and the wait for a disk as idle. */
export function busyPercent(readings: { readonly before: string; readonly after: string }): number {
	const before = ticksOf(readings.before);
	const after = ticksOf(readings.after);
	const busy = after.busy - before.busy;
	return (100 * busy) / Math.max(1, busy + after.idle - before.idle);
}

function ticksOf(stat: string): { readonly busy: number; readonly idle: number } {
	const [, user = 0, nice = 0, system = 0, idle = 0, ioWait = 0, irq = 0, softIrq = 0, steal = 0] = stat.split(/\s+/).map(Number);
	return { busy: user + nice + system + irq + softIrq + steal, idle: idle + ioWait };
}
