/** One stage of a latency breakdown. */

export interface Stage {
	/** The CSS class that selects the stage's pattern in app.css. */
	readonly kind: 'network' | 'queue' | 'flush' | 'quorum' | 'apply' | 'answer' | 'other';
	readonly title: string;
	readonly milliseconds: number;
}

export function sumOf(stages: readonly Stage[]): number {
	return stages.reduce((sum, { milliseconds }) => sum + milliseconds, 0);
}

export function longestOf(stages: readonly Stage[]): Stage | null {
	return stages.toSorted((a, b) => b.milliseconds - a.milliseconds)[0] ?? null;
}

/** Names the dominant stage, as in "mostly disk fsync". Returns an empty string if no stage takes at least half of the time. */
export function describeDominant(stages: readonly Stage[]): string {
	const longest = longestOf(stages);
	return longest === null || longest.milliseconds < sumOf(stages) / 2 ? '' : `mostly ${longest.title}`;
}
