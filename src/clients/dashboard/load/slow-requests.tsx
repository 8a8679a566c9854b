/** The Load view's table of slow requests, each with a latency breakdown. It covers all members, over the last minute or hour. */

import { showMs } from '../../../base/text/quantities.ts';
import type { MemberRow, SlowCall } from '../../../protocol/interfaces/dashboard-state.ts';
import { type MemberCall, showKey, slowestOf, statusName } from '../../../status/client-load.ts';
import { titleOf } from '../../../status/member-title.ts';
import { shortName } from '../../../status/method-rates.ts';
import { addressOf } from '../data/route.ts';
import { Choice } from '../parts/choice.tsx';
import { showTime } from '../parts/local-time.ts';
import type { Stage } from '../parts/stage.ts';
import { StageBar } from '../parts/stage-bar.tsx';
import { type Row, Table } from '../parts/table.tsx';

const SHOWN_MAX = 20;
/** This many characters of a trace ID select the request in `quorate explain`. A tooltip shows the whole ID. */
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
	const rows = slowestOf(members, span).slice(0, SHOWN_MAX);
	const leaders = new Set(members.filter(({ state }) => state?.role === 'leader').map(titleOf));
	const longest = rows[0]?.milliseconds ?? 0;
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
			{rows.length === 0 ? (
				<p>No requests were recorded.</p>
			) : (
				<Table columns={COLUMNS} rows={rows.map((call) => rowOf(call, leaders.has(call.member), longest))} />
			)}
			<p class="faint legend">
				{LEGEND.map(({ kind, title }) => (
					<span key={kind}>
						<span class={`stage ${kind}`} /> {title}
					</span>
				))}
			</p>
			<p class="faint">
				Watches, locks and elections are left out. A restart clears a member's list. Each member serves a longer list as JSON at /debug/slow.
			</p>
		</>
	);
}

function rowOf(call: MemberCall, isLeader: boolean, longest: number): Row {
	const { at, member, method, key, client, milliseconds, status, trace } = call;
	return {
		key: trace + at,
		data: { slow: method, status },
		cells: [
			<span key="time" class="whole">
				{showTime(at)}
			</span>,
			member,
			<>
				{shortName(method)}
				{status !== 0 && <div class="bad">failed: {statusName(status)}</div>}
			</>,
			<span key="key" class="key">
				{showKey(key)}
			</span>,
			client,
			showMs(milliseconds),
			<span key="went" class="went">
				<StageBar stages={stagesOf(call, isLeader)} longest={longest} />
			</span>,
			<span key="trace" class="faint" title={trace}>
				{trace.slice(0, TRACE_MAX)}
			</span>,
		],
	};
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
