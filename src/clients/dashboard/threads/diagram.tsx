/** Draws a member's actors as in src/README.md: grouped by thread, filled by their load, and with the message rates on the arrows. */
import type { LoadState, ThreadState } from '../../../protocol/interfaces/dashboard-state.ts';
import { useWidth } from '../parts/width.ts';
import {
	type Arrow,
	BOX_PADDING,
	bridgesOf,
	CHARACTER_WIDTH,
	type Layout,
	layOut,
	type Point,
	type Rect,
	type Role,
	type RoleBox,
	THREAD_MARGIN,
} from './layout.ts';
import { type ActorLoad, actorsOf, describeThread, isShared, letterOf, type Segment, showPerSecond, showShare } from './loads.ts';

interface DiagramProps {
	readonly load: LoadState;
	/** Messages per second, keyed by the roles of the sender and the recipient, as in `api raft`. */
	readonly rates: ReadonlyMap<string, number>;
	readonly hasPeers: boolean;
}

const JOBS: Readonly<Record<Role, string>> = {
	api: 'serves clients',
	raft: 'orders writes',
	peer: 'replicates',
	watch: 'encodes events',
	store: 'applies writes',
	log: 'fsyncs the WAL',
};
/** The least widths of a bar that has space for the role's job, and for a percentage. */
const JOB_WIDTH = 145;
const SHARE_WIDTH = 40;
const LABEL_HEIGHT_MIN = 18;
/** A narrower box has its title in a smaller font. */
const SMALL_TITLE_WIDTH = 140;
const HEAD_LENGTH = 8;

export function Diagram({ load, rates, hasPeers }: DiagramProps) {
	const { ref, width } = useWidth<HTMLDivElement>();
	const layout = layOut({ width, hasPeers, actorsOf: (role) => actorsOf(load.threads, role).length });
	const rateOf = ({ from, to }: Arrow): number => rates.get(`${from} ${to}`) ?? 0;
	const description = [
		...load.threads.map((thread) => `Thread ${thread.name} is ${describeThread(thread)}.`),
		...layout.arrows.map((arrow) => `${arrow.from} sends ${Math.round(rateOf(arrow))} messages per second to ${arrow.to}.`),
	];
	return (
		<div class="actor-diagram" ref={ref}>
			{width > 0 && (
				<svg width={layout.width} height={layout.height} role="img" aria-label="The member's actors, grouped by thread">
					<desc>{description.join(' ')}</desc>
					<ThreadAreas layout={layout} load={load} />
					{layout.outside.map(({ text, start, end, label }) => (
						<g key={text} class="route outside">
							<Line start={start} end={end} thickness={1.5} />
							<Line start={end} end={start} thickness={1.5} />
							<text {...centerOf(label)}>{text}</text>
						</g>
					))}
					{layout.arrows.map((arrow) => (
						<Route key={`${arrow.from} ${arrow.to}`} arrow={arrow} rate={rateOf(arrow)} isWide={layout.isWide} />
					))}
					{layout.boxes.map((box) => (
						<Box key={box.role} box={box} load={load} />
					))}
				</svg>
			)}
		</div>
	);
}

/** Each area is drawn twice. The second, slightly smaller drawing leaves only the outline of the union of its shapes. */
function ThreadAreas({ layout, load }: { readonly layout: Layout; readonly load: LoadState }) {
	const areas = new Map<ThreadState | Role, RoleBox[]>();
	for (const box of layout.boxes) {
		const key = actorsOf(load.threads, box.role).find(({ thread }) => isShared(thread))?.thread ?? box.role;
		areas.set(key, [...(areas.get(key) ?? []), box]);
	}
	return (
		<>
			{[...areas.values()].map((boxes) => {
				const roles = boxes.map(({ role }) => role);
				const isSaturated = roles.some((role) => actorsOf(load.threads, role).some((actor) => isOnSaturatedThread(actor, load)));
				const shapes = (
					<>
						{bridgesOf(layout, roles).map((points, i) => (
							<polygon key={i} points={points.map(({ x, y }) => `${x},${y}`).join(' ')} />
						))}
						{boxes.map(({ role, x, y, width, height }) => (
							<rect key={role} x={x} y={y} width={width} height={height} />
						))}
					</>
				);
				return (
					<g key={roles.join()} class={`thread-area ${isSaturated ? 'saturated' : ''}`} data-roles={roles.join()}>
						<g class="outline" stroke-width={2 * THREAD_MARGIN + (isSaturated ? 2 : 0)}>
							{shapes}
						</g>
						<g class="inside" stroke-width={2 * THREAD_MARGIN - 2}>
							{shapes}
						</g>
					</g>
				);
			})}
		</>
	);
}

function isOnSaturatedThread({ thread }: ActorLoad, { bottleneck }: LoadState): boolean {
	return bottleneck?.threads.includes(thread.name) === true;
}

function Box({ box, load }: { readonly box: RoleBox; readonly load: LoadState }) {
	const { role, x, y, width, height, bars } = box;
	const actors = actorsOf(load.threads, role);
	const shared = actors.find(({ thread }) => isShared(thread))?.thread;
	const isRoomy = width - 2 * BOX_PADDING >= JOB_WIDTH;
	const ownThread = isRoomy ? 'own thread' : '1 thread';
	const place = shared !== undefined ? letterOf(load.threads, shared) : actors.length > 1 ? `${actors.length} threads` : ownThread;
	const isBottleneck = load.bottleneck?.role === role;
	const right = x + width - BOX_PADDING;
	return (
		<g class={`role-box ${isBottleneck ? 'bottleneck' : ''} ${width < SMALL_TITLE_WIDTH ? 'small' : ''}`} data-role={role}>
			<rect class="frame" x={x} y={y} width={width} height={height} rx={4} />
			<text class="role" x={x + BOX_PADDING} y={y + 15}>
				{role}
			</text>
			<text class="place" x={right} y={y + 16}>
				{isBottleneck ? `${isRoomy ? '▲ ' : ''}bottleneck` : place}
			</text>
			{actors.map((actor, i) => {
				const bar = bars[i];
				const title = actors.length > 1 ? actor.name : JOBS[role];
				const hasTitle = bar !== undefined && bar.width >= (actors.length > 1 ? SHARE_WIDTH + 12 + title.length * CHARACTER_WIDTH : JOB_WIDTH);
				const isSaturated = isBottleneck && shared === undefined && isOnSaturatedThread(actor, load);
				return bar && <ActorBar key={actor.name} bar={bar} actor={actor} title={hasTitle ? title : ''} isSaturated={isSaturated} />;
			})}
		</g>
	);
}

interface ActorBarProps {
	readonly bar: Rect;
	readonly actor: ActorLoad;
	readonly title: string;
	readonly isSaturated: boolean;
}

function ActorBar({ bar, actor, title, isSaturated }: ActorBarProps) {
	const { name, busy, segments, thread } = actor;
	const { y } = centerOf(bar);
	return (
		<g class="actor-bar" data-actor={name}>
			<title>{`${name}: ${isShared(thread) ? `${showShare(busy)} of its thread's time` : describeThread(thread)}`}</title>
			<Fill bar={bar} segments={segments} />
			{isSaturated && <rect class="warning" {...bar} />}
			{bar.height >= LABEL_HEIGHT_MIN && bar.width >= SHARE_WIDTH && (
				<>
					<text x={bar.x + 6} y={y}>
						{title}
					</text>
					<text class="share" x={bar.x + bar.width - 4} y={y}>
						{showShare(busy)}
					</text>
				</>
			)}
		</g>
	);
}

function Fill({ bar, segments }: { readonly bar: Rect; readonly segments: readonly Segment[] }) {
	const before = (i: number): number => segments.slice(0, i).reduce((sum, { share }) => sum + share, 0);
	return (
		<>
			<rect class="track" {...bar} />
			{segments.map(({ kind, share }, i) => (
				<rect key={kind} class={`segment ${kind}`} {...bar} x={bar.x + bar.width * before(i)} width={bar.width * Math.max(0, share)} />
			))}
		</>
	);
}

/** The patterns distinguish the segments without color. All drawings of the view refer to them. */
export function Patterns() {
	return (
		<svg class="patterns" aria-hidden="true">
			<pattern id="waiting" width={6} height={6} patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
				<rect width={6} height={6} />
				<rect class="mark" width={2} height={6} />
			</pattern>
			<pattern id="blocked" width={5} height={5} patternUnits="userSpaceOnUse">
				<rect width={5} height={5} />
				<circle class="mark" cx={2.5} cy={2.5} r={1} />
			</pattern>
		</svg>
	);
}

function Route({ arrow, rate, isWide }: { readonly arrow: Arrow; readonly rate: number; readonly isWide: boolean }) {
	const { from, to, message, start, end, label } = arrow;
	const { x, y } = centerOf(label);
	// The label of a vertical or diagonal arrow is aligned toward it.
	const side = Math.sign(Math.round(end.y - start.y));
	const anchored = { x: x - (side * label.width) / 2, class: ['before', '', 'after'][side + 1] };
	return (
		<g class={`route ${rate < 0.5 ? 'idle' : ''}`} data-route={`${from} ${to}`}>
			<title>{`${from} to ${to}: ${message} and other messages`}</title>
			<Line start={start} end={end} thickness={1 + 0.45 * Math.log10(1 + rate)} />
			<text {...anchored} y={isWide ? y - 7 : y}>
				{isWide && <tspan class="message">{message}</tspan>}
				<tspan class="rate" x={anchored.x} dy={isWide ? 15 : 0}>
					{showPerSecond(rate)}
				</tspan>
			</text>
		</g>
	);
}

function Line({ start, end, thickness }: { readonly start: Point; readonly end: Point; readonly thickness: number }) {
	const length = Math.hypot(end.x - start.x, end.y - start.y);
	const degrees = (Math.atan2(end.y - start.y, end.x - start.x) * 180) / Math.PI;
	return (
		<g transform={`translate(${end.x} ${end.y}) rotate(${degrees})`}>
			<line x1={2 - length} x2={1 - HEAD_LENGTH} stroke-width={thickness} />
			<path d={`M0 0l${-HEAD_LENGTH} -4.5v9z`} />
		</g>
	);
}

function centerOf({ x, y, width, height }: Rect): Point {
	return { x: x + width / 2, y: y + height / 2 };
}
