/** The tables of the Threads view: the utilization, messages and event loop iterations of each member's actors (components) and threads. */

import { increases, quantileMs, samplesOf } from '../../../base/text/metric-lines.ts';
import { showMs, showRate } from '../../../base/text/quantities.ts';
import type { MemberFigures } from '../load/figures.ts';
import { ratesOf, Sparkline } from '../parts/sparkline.tsx';
import { Table } from '../parts/table.tsx';
import { firstScrapeOf } from './loads.ts';

export function ThreadTables({ figures }: { readonly figures: readonly MemberFigures[] }) {
	return (
		<>
			{figures.map((each) => (
				<Member key={each.member.id} figures={each} />
			))}
			<p class="faint">
				An actor is a component of the member (raft, log, store, peer, api or watch) that runs on one of its threads. The options placement,
				api-workers and watch-workers determine the threads. Utilization is the share of time in which an actor was busy, over the same few seconds as
				in the diagram. The sparklines and the event loop's times cover up to one minute. The number of queued messages is a current value, not an
				average.
			</p>
		</>
	);
}

const COLUMNS = [
	{ title: 'component (actor) or thread' },
	{ title: 'utilization', isNumber: true },
	{ title: 'messages/s', isNumber: true },
	{ title: 'event loop iteration: p50 / p99 (ms)', isNumber: true },
	{ title: 'queued messages', isNumber: true },
];

function Member({ figures: { member, title, isCurrent, scrapes } }: { readonly figures: MemberFigures }) {
	const [first, last] = [firstScrapeOf(scrapes, member.state?.load?.seconds ?? 0), scrapes.at(-1)];
	if (first === undefined || last === undefined || first === last) {
		return (
			<>
				<h2>{title}</h2>
				<p class="faint">{isCurrent || (member.state === null && !member.isStale) ? 'Collecting data…' : 'There are no current figures.'}</p>
			</>
		);
	}
	const seconds = (last.at - first.at) / 1_000;
	const rates = (name: string, label: string): ReadonlyMap<string, number> => {
		return new Map([...increases(first, last, name, (labels) => labels[label] ?? '')].map(([key, increase]) => [key, increase / seconds]));
	};
	const messages = rates('quorate_actor_messages_total', 'actor');
	const depths = new Map(samplesOf(last.samples, 'quorate_thread_mailbox_depth').map(([, { labels, value }]) => [labels['thread'] ?? '', value]));
	const iterationMs = (thread: string, share: number): string => {
		const milliseconds = quantileMs(scrapes, { name: 'quorate_thread_turn_seconds', labels: { thread } }, share);
		return milliseconds === null ? '–' : showMs(milliseconds);
	};
	const utilization = (busy: number, name: string, label: string, key: string) => (
		<Utilization busy={busy} values={ratesOf(scrapes, name, (labels) => (labels[label] === key ? '' : null))} />
	);
	// A thread is named after its actors. An actor that has a thread to itself shares the thread's row.
	const busyThreads = rates('quorate_thread_busy_seconds_total', 'thread');
	const actors = [...rates('quorate_actor_busy_seconds_total', 'actor')]
		.filter(([actor]) => !busyThreads.has(actor))
		.map(([actor, busy]) => ({
			key: `actor ${actor}`,
			cells: [actor, utilization(busy, 'quorate_actor_busy_seconds_total', 'actor', actor), showRate(messages.get(actor) ?? 0), '', ''],
		}));
	const threads = [...busyThreads].map(([thread, busy]) => ({
		key: `thread ${thread}`,
		cells: [
			thread.includes('+') ? `thread ${thread}` : thread,
			utilization(busy, 'quorate_thread_busy_seconds_total', 'thread', thread),
			thread.includes('+') ? '' : showRate(messages.get(thread) ?? 0),
			[0.5, 0.99].map((share) => iterationMs(thread, share)).join(' / '),
			depths.get(thread) ?? 0,
		],
	}));
	return (
		<>
			<h2>{title}</h2>
			<Table columns={COLUMNS} rows={[...actors, ...threads]} />
		</>
	);
}

const BUSY = 0.85;

function Utilization({ busy, values }: { readonly busy: number; readonly values: readonly number[] }) {
	return (
		<>
			<Sparkline values={values} />{' '}
			<span class={busy >= BUSY ? 'bad' : ''}>
				{busy >= BUSY ? '! ' : ''}
				{(100 * busy).toFixed(1)} %
			</span>
		</>
	);
}
