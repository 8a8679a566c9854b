/**
 * The star diagram of the cluster. The leader is in the center, and each follower's distance from it shows the follower's latency. A ring marks the
 * latency at which a quorum is reached. For accessibility, shapes and labels repeat what the colors show.
 */
import type { Alert, ClusterState, MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { showRate, showRoughly } from '../../status/format.ts';
import { titleOf } from '../../status/member-title.ts';
import { leaderOf } from '../../status/stream-state.ts';
import { useWidth } from '../parts/width.ts';
import type { FollowerLatency, Replication } from './replication.ts';
import { type Point, type Star, starOf } from './star.ts';

interface StarProps {
	readonly state: ClusterState;
	readonly replication: Replication;
	readonly alerts: readonly Alert[];
}

/** Maps an alert name to the short label that is drawn below the affected member. */
const MARKS: Readonly<Record<string, string>> = {
	NOSPACE: 'store full',
	CORRUPT: 'store corrupt',
	etcdDatabaseQuotaLowSpace: 'store nearly full',
	slowDisk: 'slow disk',
	slowNetwork: 'slow network',
	clientFlood: 'client flood',
};
const NAME_CHARACTERS_MAX = 18;
const LINE = 15;
/** While there is no leader, members are positioned as if they had this latency. */
const NO_LEADER_MS = 10;

/** Below this width in pixels, the label of a flooding client would overlap the label of the quorum ring. */
const CLIENT_WIDTH = 480;

export function StarView({ state, replication, alerts }: StarProps) {
	const { ref, width } = useWidth<HTMLDivElement>();
	return (
		<div class="star" ref={ref}>
			{width > 0 && <Diagram state={state} replication={replication} alerts={alerts} width={width} />}
		</div>
	);
}

function Diagram({ state, replication, alerts, width }: StarProps & { readonly width: number }) {
	const leader = leaderOf(state);
	const electionMs = leader?.state?.electionMs ?? 1_000;
	// Keep the member order, so that followers do not swap positions as latencies change.
	const followers = state.members.flatMap(({ id }) => replication.followers.find(({ member }) => member.id === id) ?? []);
	const star = starOf({ width, followers: followers.length, electionMs });
	const isDown = ({ member, milliseconds }: FollowerLatency): boolean => (leader === null ? member.isStale : milliseconds === null);
	const spots = followers.map((follower, i) => ({
		way: follower,
		spot: star.pointOf(i, isDown(follower) ? star.outside : star.radiusOf(follower.milliseconds ?? NO_LEADER_MS)),
	}));
	const spotOf = (id: string): Point => spots.find(({ way: follower }) => follower.member.id === id)?.spot ?? star;
	const flood = alerts.find(({ name }) => name === 'clientFlood');
	return (
		<svg width={star.width} height={star.height} role="img" aria-label={describe(leader, replication)}>
			{followers.length > 0 && (
				<Rings star={star} replication={replication} electionMs={electionMs} isNamed={flood === undefined || width >= CLIENT_WIDTH} />
			)}
			{spots.map(({ way: follower, spot }) => (
				<line
					key={follower.member.id}
					class={`spoke ${isDown(follower) ? 'broken' : follower.isInQuorum ? 'awaited' : ''}`}
					x1={star.x}
					y1={star.y}
					x2={spot.x}
					y2={spot.y}
				/>
			))}
			{flood !== undefined && <Client state={state} member={flood.member} spot={spotOf(flood.member)} />}
			{spots.map(({ way: follower, spot }) => (
				<Dot
					key={follower.member.id}
					member={follower.member}
					spot={spot}
					star={star}
					marks={marksOf(follower.member, alerts)}
					line={lineOf(follower, replication)}
					isDown={isDown(follower)}
				/>
			))}
			{leader !== null && <Dot member={leader} spot={star} star={star} marks={marksOf(leader, alerts)} line="leader" isDown={false} isLeader />}
		</svg>
	);
}

interface RingsProps {
	readonly star: Star;
	readonly replication: Replication;
	readonly electionMs: number;
	/** False to hide the quorum ring's label, because another label would overlap it. */
	readonly isNamed: boolean;
}

function Rings({ star, replication: { slowest }, electionMs, isNamed }: RingsProps) {
	const [outer, inner] = [star.radiusOf(electionMs), star.radiusOf(slowest?.milliseconds ?? 0)];
	const name = star.labelPointOf(outer);
	return (
		<>
			<ellipse class="timeout" cx={star.x} cy={star.y} rx={outer} ry={star.verticalRadiusOf(outer)} />
			{['election', `timeout ${showRoughly(electionMs)}`].map((text, i) => (
				<text key={text} class="border-name start" x={name.x} y={name.y + LINE * i}>
					{text}
				</text>
			))}
			{slowest?.milliseconds != null && (
				<>
					<ellipse class="majority" cx={star.x} cy={star.y} rx={inner} ry={star.verticalRadiusOf(inner)} />
					{isNamed && (
						<text class="border-name" x={star.x} y={star.y - star.verticalRadiusOf(inner) + LINE + 2}>
							quorum {showRoughly(slowest.milliseconds)}
						</text>
					)}
				</>
			)}
		</>
	);
}

interface DotProps {
	readonly member: MemberRow;
	readonly spot: Point;
	readonly star: Star;
	readonly marks: readonly string[];
	readonly line: string;
	readonly isDown: boolean;
	readonly isLeader?: boolean;
}

function Dot({ member, spot: { x, y }, star, marks, line, isDown, isLeader = false }: DotProps) {
	const kind = isDown ? 'down' : marks.length > 0 ? 'marked' : 'well';
	const name = titleOf(member);
	const shown = name.length > NAME_CHARACTERS_MAX ? `${name.slice(0, NAME_CHARACTERS_MAX)}…` : name;
	const lines = [line, ...marks];
	// Keep labels inside the diagram. A character is about seven pixels wide.
	const half = 3.5 * Math.max(...[shown, ...lines].map(({ length }) => length));
	const middle = Math.min(Math.max(x, half), star.width - half);
	return (
		<g class={`dot ${kind} ${isLeader ? 'leader' : ''}`} data-dot={name} data-kind={kind}>
			<title>{name}</title>
			{kind === 'marked' ? <path d={`M${x} ${y - 13}l14 24h-28z`} /> : <circle cx={x} cy={y} r={isLeader ? 12 : 9} />}
			{kind === 'down' && <path class="sign" d={`M${x - 4} ${y - 4}l8 8m0-8l-8 8`} />}
			{kind === 'marked' && <path class="sign" d={`M${x} ${y - 5}v8m0 3v2`} />}
			<text class="name" x={middle} y={y + 27}>
				{shown}
			</text>
			{lines.map((text, i) => (
				<text key={text} class={i === 0 && !isDown ? '' : 'mark'} x={middle} y={y + 27 + LINE * (i + 1)}>
					{text}
				</text>
			))}
		</g>
	);
}

function marksOf({ id }: MemberRow, alerts: readonly Alert[]): readonly string[] {
	return alerts.filter(({ member }) => member === id).flatMap(({ name }) => MARKS[name] ?? []);
}

function lineOf({ member, milliseconds }: FollowerLatency, { slowest, hasLeader }: Replication): string {
	if (milliseconds === null) {
		return hasLeader || member.isStale ? 'no response' : 'no leader';
	}
	const role = member.learner ? ', learner' : member.id === slowest?.member.id ? ', quorum' : '';
	return showRoughly(milliseconds) + role;
}

/** Draws the client that triggered the clientFlood alert, with a line to the affected member. */
function Client({ state, member, spot }: { readonly state: ClusterState; readonly member: string; readonly spot: Point }) {
	const caller = state.members.find(({ id }) => id === member)?.state?.callers?.[0];
	return caller === undefined ? null : (
		<g class="client">
			<line x1={20} y1={34} x2={spot.x} y2={spot.y} />
			<rect x={10} y={20} width={20} height={16} rx={2} />
			<text x={36} y={18}>
				{caller.address}
			</text>
			<text x={36} y={18 + LINE}>
				{showRate(caller.perSecond)} requests/s
			</text>
		</g>
	);
}

function describe(leader: MemberRow | null, { followers }: Replication): string {
	const others = followers.map(
		({ member, milliseconds }) =>
			`${titleOf(member)} ${milliseconds === null ? 'is not responding' : `has a replication latency of ${showRoughly(milliseconds)}`}`,
	);
	return [leader === null ? 'No leader' : `${titleOf(leader)} is the leader`, ...others].join('; ');
}
