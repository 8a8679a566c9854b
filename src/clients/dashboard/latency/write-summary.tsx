/** The write latency as one figure, with its cause and its stages. */
import { showRoughly } from '../../../base/text/quantities.ts';
import { type Stage, sumOf } from '../parts/stage.ts';
import { StageBar } from '../parts/stage-bar.tsx';
import type { Replication } from './replication.ts';
import { describeCause, type WriteLatency } from './write-latency.ts';

export function WriteSummary({ latency, replication }: { readonly latency: WriteLatency; readonly replication: Replication }) {
	return (
		<section class="write-summary" aria-label="Write latency" data-latency={latency.kind}>
			<h2>Write latency</h2>
			{latency.kind === 'measured' && <Measured stages={latency.stages} replication={replication} />}
			{latency.kind === 'idle' && <Idle predictedMilliseconds={latency.predictedMilliseconds} />}
			{latency.kind === 'pending' && <p class="figure faint">Measuring…</p>}
			{latency.kind === 'migrating' && <p>Until the cutover, etcd executes the writes, so its latency applies.</p>}
			{latency.kind === 'unavailable' && (
				<>
					<p class="figure bad">Unavailable</p>
					<p>{latency.reason}</p>
				</>
			)}
		</section>
	);
}

function Measured({ stages, replication }: { readonly stages: readonly Stage[]; readonly replication: Replication }) {
	const total = sumOf(stages);
	return (
		<>
			<p>
				<span class="figure">{showRoughly(total)}</span> <span class="faint">mean at the leader</span>
			</p>
			<StageBar stages={stages} longest={total} />
			<p class="legend note">
				{stages.map(({ kind, title, milliseconds }) => (
					<span key={kind}>
						<span class={`stage ${kind}`} /> <span class="faint">{title}</span> {showRoughly(milliseconds)}
					</span>
				))}
			</p>
			<p class="cause">{describeCause(stages, replication)}</p>
		</>
	);
}

function Idle({ predictedMilliseconds }: { readonly predictedMilliseconds: number | null }) {
	if (predictedMilliseconds === null) {
		return (
			<>
				<p class="figure faint">Idle</p>
				<p>No writes in the last few seconds. Write a key to see its latency here.</p>
			</>
		);
	}
	return (
		<>
			<p>
				<span class="figure faint">{showRoughly(predictedMilliseconds)}</span> <span class="faint">predicted</span>
			</p>
			<p>No writes in the last few seconds. The prediction uses the RTTs and the most recent fsyncs, and excludes CPU time.</p>
		</>
	);
}
