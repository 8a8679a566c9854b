/** The Load view's table of slow requests, each with a latency breakdown. It covers all members, over the last minute or hour. */

import { showMs } from '../../../base/text/quantities.ts';
import type { MemberRow, SlowCall } from '../../../protocol/interfaces/dashboard-state.ts';
import { titleOf } from '../../../status/member-title.ts';
import { addressOf } from '../data/route.ts';
import { Choice } from '../parts/choice.tsx';
import { showTime } from '../parts/local-time.ts';
import type { Stage } from '../parts/stage.ts';
import { StageBar } from '../parts/stage-bar.tsx';
import { Table } from '../parts/table.tsx';

const SHOWN_MAX = 20;
/** Keys and trace IDs are truncated to these lengths, in characters. A tooltip shows the full text. */
const KEY_MAX = 32;
const TRACE_MAX = 8;
const COLUMNS = [
	{ title: 'time' },
	{ title: 'member' },
	{ title: 'method' },
	{ title: 'key' },
	{ title: 'client' },
	{ title: 'latency (ms)', isNumber: true },
	{ title: 'breakdown' },
	{ title: 'trace ID' },
];
const SPANS = ['minute', 'hour'] as const;
const LEGEND = [
	{ kind: 'queue', title: 'queueing, or forwarding to the leader' },
	{ kind: 'flush', title: "fsync on this member's disk" },
	{ kind: 'quorum', title: 'waiting for the quorum' },
	{ kind: 'apply', title: 'applying to the store' },
	{ kind: 'answer', title: 'sending the response, or a request without a breakdown' },
] as const;

interface SlowProps {
	readonly members: readonly MemberRow[];
	readonly span: (typeof SPANS)[number];
}

export function SlowRequests({ members, span }: SlowProps) {
	const rows = members
		.flatMap((member) => (member.state?.slow?.[span] ?? []).map((call) => ({ call, member })))
		.sort((a, b) => b.call.milliseconds - a.call.milliseconds)
		.slice(0, SHOWN_MAX);
	const longest = rows[0]?.call.milliseconds ?? 0;
	return (
		<>
			<h2 class="row">
				Slowest requests, last
				{SPANS.map((each) => (
					<Choice key={each} href={addressOf('load', { span: each })} isCurrent={each === span}>
						{each}
					</Choice>
				))}
			</h2>
			<Table
				columns={COLUMNS}
				rows={rows.map(({ call, member }) => ({
					key: call.trace + call.at,
					data: { slow: call.method },
					cells: [
						showTime(call.at),
						titleOf(member),
						call.method.slice(call.method.lastIndexOf('.') + 1),
						<span key="key" class="key" title={call.key}>
							{truncate(call.key, KEY_MAX)}
						</span>,
						call.client,
						showMs(call.milliseconds),
						<span key="went" class="went">
							<StageBar stages={stagesOf(call, member.state?.role === 'leader')} longest={longest} />
						</span>,
						<span key="trace" class="faint" title={call.trace}>
							{truncate(call.trace, TRACE_MAX)}
						</span>,
					],
				}))}
			/>
			<p class="faint legend">
				{LEGEND.map(({ kind, title }) => (
					<span key={kind}>
						<span class={`stage ${kind}`} /> {title}
					</span>
				))}
			</p>
			<p class="faint">Unary gRPC requests, timed on the member from arrival to response. Each member serves a longer list as JSON at /debug/slow.</p>
		</>
	);
}

function truncate(text: string, charactersMax: number): string {
	return text.length > charactersMax ? `${text.slice(0, charactersMax)}…` : text;
}

/** On a follower, the first stage is the time to forward the write to the leader. A request without a breakdown, such as a read, has one stage. */
function stagesOf({ stages, milliseconds }: SlowCall, isLeader: boolean): readonly Stage[] {
	if (stages === null) {
		return [{ kind: 'other', title: 'total', milliseconds }];
	}
	return [
		{ kind: 'queue', title: isLeader ? 'queueing' : 'forwarding', milliseconds: stages.queue },
		{ kind: 'flush', title: 'disk fsync', milliseconds: stages.flush },
		{ kind: 'quorum', title: 'quorum wait', milliseconds: stages.quorum },
		{ kind: 'apply', title: 'apply', milliseconds: stages.apply },
		{ kind: 'answer', title: 'response', milliseconds: stages.answer },
	];
}
