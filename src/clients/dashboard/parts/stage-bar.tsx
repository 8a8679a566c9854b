/** A stacked bar with one segment per latency stage. For accessibility, segments differ in pattern and label as well as in color. */
import { showRoughly } from '../../../base/text/quantities.ts';
import type { Stage } from './stage.ts';

const SHOWN_SHARE = 0.005;

/** `longest` is the duration in milliseconds that fills the full width. */
export function StageBar({ stages, longest }: { readonly stages: readonly Stage[]; readonly longest: number }) {
	const all = stages.map(({ title, milliseconds }) => `${title} ${showRoughly(milliseconds)}`).join(', ');
	const shareOf = ({ milliseconds }: Stage): number => milliseconds / Math.max(longest, Number.MIN_VALUE);
	return (
		<div class="stages" role="img" aria-label={all} title={all}>
			{stages
				.filter((stage) => shareOf(stage) >= SHOWN_SHARE)
				.map((stage) => (
					<span key={stage.title} class={`stage ${stage.kind}`} style={{ width: `${100 * Math.min(1, shareOf(stage))}%` }}>
						<span>{stage.title}</span>
					</span>
				))}
		</div>
	);
}
