/** Turns a member's report of its threads into what the diagram shows. */
import type { Scrape } from '../../../base/text/metric-lines.ts';
import type { ThreadState } from '../../../protocol/interfaces/dashboard-state.ts';
import { roleOf } from '../../../status/thread-load.ts';
import type { Role } from './layout.ts';

/** A part of a bar. `busy` is for time that cannot be divided into the other kinds. */
export interface Segment {
	readonly kind: 'working' | 'waiting' | 'blocked' | 'busy';
	readonly share: number;
}

export interface ActorLoad {
	/** As in `api/0`. */
	readonly name: string;
	readonly busy: number;
	readonly segments: readonly Segment[];
	readonly thread: ThreadState;
}

export const SEGMENT_TITLES: Readonly<Record<Segment['kind'], string>> = {
	working: 'working',
	waiting: 'waiting for a CPU',
	blocked: 'blocked, usually on the disk',
	busy: 'busy',
};

/** The segments add up to `busy`. The kernel's figures can exceed it slightly, because a thread also waits for a CPU before it wakes. */
export function segmentsOf({ busy, working, waitingForCpu }: ThreadState): readonly Segment[] {
	if (working === null || waitingForCpu === null) {
		return [{ kind: 'busy', share: busy }];
	}
	const onCpu = Math.min(busy, working);
	const waiting = Math.min(busy - onCpu, waitingForCpu);
	return [
		{ kind: 'working', share: onCpu },
		{ kind: 'waiting', share: waiting },
		{ kind: 'blocked', share: busy - onCpu - waiting },
	];
}

/** Returns a role's actors in the order of their numbers. The kernel measures only threads, so the time of an actor that shares one is not divided. */
export function actorsOf(threads: readonly ThreadState[], role: Role): readonly ActorLoad[] {
	const actors = threads.flatMap((thread) =>
		thread.actors
			.filter(({ name }) => roleOf(name) === role)
			.map(
				({ name, busy }): ActorLoad => ({ name, busy, thread, segments: isShared(thread) ? [{ kind: 'busy', share: busy }] : segmentsOf(thread) }),
			),
	);
	return actors.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
}

/** Returns the scrape from which rates cover about the same `seconds` as the member's own measurement of its load. */
export function firstScrapeOf(scrapes: readonly Scrape[], seconds: number): Scrape | undefined {
	const now = scrapes.at(-1)?.at ?? 0;
	// Scrapes are a second apart, so this finds the nearest one.
	return scrapes.slice(0, -1).findLast(({ at }) => now - at >= 1_000 * (seconds - 0.5)) ?? scrapes[0];
}

export function isShared({ actors }: ThreadState): boolean {
	return actors.length > 1;
}

/** Returns "thread A" and so on, because a shared thread's name is too long for the boxes of its actors. */
export function letterOf(threads: readonly ThreadState[], thread: ThreadState): string {
	return `thread ${'ABCDEF'[threads.filter(isShared).indexOf(thread)] ?? ''}`;
}

export function describeThread(thread: ThreadState): string {
	const parts = segmentsOf(thread).filter(({ kind }) => kind !== 'busy');
	const details = parts.map(({ kind, share }) => `${showShare(share)} ${SEGMENT_TITLES[kind]}`).join(', ');
	return `${showShare(thread.busy)} busy${details === '' ? '' : `: ${details}`}`;
}

export function showShare(share: number): string {
	return `${Math.round(100 * share)}\u00a0%`;
}

/** Formats a rate in at most six characters. */
export function showPerSecond(rate: number): string {
	if (rate >= 999_500) {
		return `${(rate / 1_000_000).toFixed(1)}M/s`;
	}
	return rate >= 999.5 ? `${(rate / 1_000).toFixed(rate >= 9_950 ? 0 : 1)}k/s` : `${Math.round(rate)}/s`;
}
