/** Parses --auto-compaction-retention as etcd does. Its meaning depends on --auto-compaction-mode. */
import { parseSignedDuration } from '../base/arguments/scalars.ts';
import { MILLISECONDS_PER_DAY, MILLISECONDS_PER_HOUR, parseDuration, showDuration } from '../base/duration.ts';

export type AutoCompaction =
	| { readonly mode: 'off' }
	| { readonly mode: 'periodic'; readonly periodMs: number }
	/** Keeps this many revisions. */
	| { readonly mode: 'revision'; readonly revisions: number };

const PERIOD_MILLISECONDS_MIN = 1_000;
const PERIOD_MILLISECONDS_MAX = 10 * 365 * MILLISECONDS_PER_DAY;
const REVISIONS_MAX = 10 ** 15 - 1;
const NANOSECONDS_PER_MILLISECOND = 1e6;

/**
 * If etcd accepts this retention but quorate does not, returns the nearest supported value. Otherwise returns null. Periods under one second are
 * unsupported because they would flood the Raft log. In revision mode, etcd reads a duration as one revision per nanosecond.
 */
export function fitRetention(mode: 'periodic' | 'revision', text: string): string | null {
	const count = /^\+?\d+$/.test(text) ? Number(text) : null;
	const milliseconds = count === null ? parseSignedDuration(text) : count * MILLISECONDS_PER_HOUR;
	if (milliseconds === null || !('rule' in parseRetention(mode, text))) {
		return null;
	}
	if (milliseconds <= 0) {
		return '0';
	}
	return mode === 'revision'
		? String(Math.min(count ?? Math.ceil(milliseconds * NANOSECONDS_PER_MILLISECOND), REVISIONS_MAX))
		: showDuration(Math.min(Math.max(Math.ceil(milliseconds), PERIOD_MILLISECONDS_MIN), PERIOD_MILLISECONDS_MAX));
}

/** Returns the parsed retention, or the rule that the text violates. */
export function parseRetention(mode: 'periodic' | 'revision', text: string): AutoCompaction | { readonly rule: string } {
	const isNumber = /^\d{1,15}$/.test(text);
	if (mode === 'revision') {
		return isNumber
			? orOff({ mode, revisions: Number(text) }, Number(text))
			: { rule: 'must be a number of revisions when --auto-compaction-mode is revision' };
	}
	const periodMs = isNumber ? Number(text) * MILLISECONDS_PER_HOUR : parseDuration(text);
	if (periodMs === null || periodMs > PERIOD_MILLISECONDS_MAX || (periodMs > 0 && periodMs < PERIOD_MILLISECONDS_MIN)) {
		return { rule: 'must be a number of hours or a duration such as 30m, from 1s to ten years' };
	}
	return orOff({ mode, periodMs }, periodMs);
}

function orOff(parsed: AutoCompaction, amount: number): AutoCompaction {
	return amount === 0 ? { mode: 'off' } : parsed;
}
