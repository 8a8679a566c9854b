/**
 * Lays out the diagram of a member's actors, in pixels. Each role has one box in a grid of three columns and two rows, which is transposed on a
 * narrow screen. In this arrangement, all roles that exchange messages regularly are neighbors, and no two arrows cross:
 *
 *   api     raft    peer
 *   watch   store   log
 */

export type Role = 'api' | 'raft' | 'peer' | 'watch' | 'store' | 'log';

export interface Point {
	readonly x: number;
	readonly y: number;
}

export interface Rect extends Point {
	readonly width: number;
	readonly height: number;
}

export interface RoleBox extends Rect {
	readonly role: Role;
	/** One bar for each actor of this role. */
	readonly bars: readonly Rect[];
}

export interface Arrow {
	readonly from: Role;
	readonly to: Role;
	/** Names the main messages on this route. */
	readonly message: string;
	readonly start: Point;
	readonly end: Point;
	readonly label: Rect;
}

/** The connection of a box to the clients or to the other members. */
export interface Outside {
	readonly text: 'clients' | 'members';
	readonly start: Point;
	readonly end: Point;
	readonly label: Rect;
}

export interface Layout {
	readonly width: number;
	readonly height: number;
	/** A narrow diagram has no space for the names of messages. */
	readonly isWide: boolean;
	readonly boxes: readonly RoleBox[];
	readonly arrows: readonly Arrow[];
	readonly outside: readonly Outside[];
}

export interface LayoutOptions {
	/** The available width. */
	readonly width: number;
	readonly actorsOf: (role: Role) => number;
	readonly hasPeers: boolean;
}

const GRID: readonly (readonly Role[])[] = [
	['api', 'raft', 'peer'],
	['watch', 'store', 'log'],
];
const TRANSPOSED: readonly (readonly Role[])[] = [
	['api', 'watch'],
	['raft', 'store'],
	['peer', 'log'],
];

/** The routes of src/protocol/routes.ts that requests take. The others carry only occasional queries. */
const ROUTES: readonly (readonly [from: Role, to: Role, message: string])[] = [
	['api', 'raft', 'propose, read'],
	['raft', 'api', 'replies'],
	['raft', 'peer', 'send'],
	['peer', 'raft', 'received'],
	['raft', 'log', 'append'],
	['log', 'raft', 'persisted'],
	['log', 'peer', 'send'],
	['raft', 'store', 'apply'],
	['store', 'raft', 'applied'],
	['store', 'api', 'settled'],
	['api', 'store', 'await'],
	['store', 'watch', 'changed'],
	['watch', 'api', 'responses'],
	['api', 'watch', 'acked'],
];

/** A thread's area extends this far around the boxes of its actors. */
export const THREAD_MARGIN = 7;
export const BOX_PADDING = 8;
const TITLE_HEIGHT = 30;
const BAR_GAP = 3;
const WIDE_MIN = 920;
const NARROW_MAX = 520;
const WIDE = { outside: 108, gapY: 116, label: { width: 48, height: 30 } } as const;
const NARROW = { outside: 52, gapY: 90, label: { width: 46, height: 15 } } as const;
/** The distance of each of two opposite arrows from the line between their boxes. */
const LANE_OFFSET = 6;
const LABEL_DISTANCE = 5;
export const CHARACTER_WIDTH = 7;

export function layOut({ width: available, actorsOf, hasPeers }: LayoutOptions): Layout {
	const isWide = available >= WIDE_MIN;
	const width = isWide ? available : Math.min(available, NARROW_MAX);
	const { outside, gapY, label } = isWide ? WIDE : NARROW;
	const left = isWide ? outside : THREAD_MARGIN + 2;
	const gapX = Math.round(isWide ? 0.135 * width : Math.max(72, 0.21 * width));
	const grid = isWide ? GRID : TRANSPOSED;
	const columns = isWide ? 3 : 2;
	const boxWidth = Math.floor((width - 2 * left - (columns - 1) * gapX) / columns);
	let y = isWide ? THREAD_MARGIN + 2 : outside;
	const boxes = grid.flatMap((row) => {
		const height = Math.max(...row.map((role) => heightFor(actorsOf(role))));
		const top = y;
		y += height + gapY;
		return row.map((role, column): RoleBox => {
			const rect = { x: left + column * (boxWidth + gapX), y: top, width: boxWidth, height };
			return { ...rect, role, bars: barsIn(rect, actorsOf(role)) };
		});
	});
	const arrows = ROUTES.flatMap(([from, to, message]) => {
		const [source, target] = [from, to].map((role) => boxes.find((box) => box.role === role));
		const hasOpposite = ROUTES.some((route) => route[0] === to && route[1] === from);
		const size = { ...label, width: Math.max(label.width, isWide ? message.length * CHARACTER_WIDTH : 0) };
		return source && target ? [{ from, to, message, ...arrowBetween([source, target], hasOpposite ? LANE_OFFSET : 0, size) }] : [];
	});
	const height = y - gapY + (!isWide && hasPeers ? outside : THREAD_MARGIN + 2);
	const connected = boxes.filter(({ role }) => role === 'api' || (role === 'peer' && hasPeers));
	return { width, height, isWide, boxes, arrows, outside: connected.map((box) => outsideOf(box, isWide)) };
}

/** Up to eight bars have space for a label. More are drawn as small tiles. */
function gridFor(actors: number): { readonly columns: number; readonly rows: number; readonly barHeight: number } {
	const columns = actors <= 4 ? 1 : actors <= 8 ? 2 : actors <= 32 ? 4 : 8;
	return { columns, rows: Math.max(1, Math.ceil(actors / columns)), barHeight: actors <= 1 ? 50 : actors <= 8 ? 21 : 11 };
}

function heightFor(actors: number): number {
	const { rows, barHeight } = gridFor(actors);
	return TITLE_HEIGHT + rows * (barHeight + BAR_GAP) - BAR_GAP + BOX_PADDING;
}

/** The bars fill the box, which is as high as the highest box of its row. */
function barsIn(box: Rect, actors: number): readonly Rect[] {
	const { columns, rows } = gridFor(actors);
	const stepX = (box.width - 2 * BOX_PADDING + BAR_GAP) / columns;
	const stepY = (box.height - TITLE_HEIGHT - BOX_PADDING + BAR_GAP) / rows;
	return Array.from({ length: actors }, (_, i) => ({
		x: box.x + BOX_PADDING + (i % columns) * stepX,
		y: box.y + TITLE_HEIGHT + Math.floor(i / columns) * stepY,
		width: stepX - BAR_GAP,
		height: stepY - BAR_GAP,
	}));
}

/** Connects the facing sides or corners of two neighbors. Seen in its direction, the arrow is shifted to the left, and its label is on the left. */
function arrowBetween([source, target]: readonly [Rect, Rect], offset: number, size: Omit<Rect, 'x' | 'y'>): Pick<Arrow, 'start' | 'end' | 'label'> {
	const [from, to] = [facingPoint(source, target), facingPoint(target, source)];
	const length = Math.hypot(to.x - from.x, to.y - from.y);
	const [alongX, alongY] = [(to.x - from.x) / length, (to.y - from.y) / length];
	const [leftX, leftY] = [alongY, -alongX];
	const at = (along: number, left: number): Point => ({ x: from.x + along * alongX + left * leftX, y: from.y + along * alongY + left * leftY });
	const isDiagonal = from.x !== to.x && from.y !== to.y;
	const clearance = THREAD_MARGIN + (isDiagonal ? 11 : 4);
	// The label of a diagonal arrow moves toward the arrow's head, away from the labels of the horizontal arrows.
	const center = at(
		length / 2 + (isDiagonal ? size.height - 12 : 0),
		offset + LABEL_DISTANCE + (Math.abs(leftX) * size.width + Math.abs(leftY) * size.height) / 2,
	);
	const label = { x: center.x - size.width / 2, y: center.y - size.height / 2, ...size };
	return { start: at(clearance, offset), end: at(length - clearance, offset), label };
}

function facingPoint(box: Rect, other: Rect): Point {
	return { x: box.x + (box.width * (1 + Math.sign(other.x - box.x))) / 2, y: box.y + (box.height * (1 + Math.sign(other.y - box.y))) / 2 };
}

function outsideOf(box: RoleBox, isWide: boolean): Outside {
	const text = box.role === 'api' ? 'clients' : 'members';
	const sign = box.role === 'api' ? -1 : 1;
	const side = facingPoint(box, isWide ? { ...box, x: box.x + sign } : { ...box, y: box.y + sign });
	const at = (distance: number): Point => (isWide ? { x: side.x + sign * distance, y: side.y } : { x: side.x, y: side.y + sign * distance });
	const center = at(isWide ? 75 : 43);
	return { text, start: at(THREAD_MARGIN + 4), end: at(isWide ? 38 : 33), label: { x: center.x - 31, y: center.y - 8, width: 62, height: 16 } };
}

/**
 * Returns the polygons that join the neighboring boxes of one thread into one area. Boxes that touch only at a corner are joined by a band. Boxes
 * that are not neighbors stay apart, and only their titles show that they share a thread.
 */
export function bridgesOf({ boxes, isWide }: Layout, roles: readonly Role[]): readonly (readonly Point[])[] {
	const grid = isWide ? GRID : TRANSPOSED;
	const boxAt = (row: number, column: number): Rect | undefined => boxes.find(({ role }) => role === grid[row]?.[column] && roles.includes(role));
	const span = (a: Rect, b: Rect): readonly Point[] => {
		const [right, bottom] = [b.x + b.width, b.y + b.height];
		return [a, { x: right, y: a.y }, { x: right, y: bottom }, { x: a.x, y: bottom }].map(({ x, y }) => ({ x, y }));
	};
	const band = (a: Rect, b: Rect): readonly Point[] => {
		const [from, to, inward] = [facingPoint(a, b), facingPoint(b, a), 20 * Math.sign(b.x - a.x)];
		return [
			{ ...from, x: from.x - inward },
			{ ...from, y: from.y - 20 },
			{ ...to, x: to.x + inward },
			{ ...to, y: to.y + 20 },
		];
	};
	return grid.flatMap((cells, row) =>
		cells.flatMap((_, column) => {
			const [box, right, below, opposite] = [boxAt(row, column), boxAt(row, column + 1), boxAt(row + 1, column), boxAt(row + 1, column + 1)];
			const corners = [box, right, below, opposite].filter((each) => each !== undefined);
			const straight = [right, below].flatMap((neighbor) => (box && neighbor ? [span(box, neighbor)] : []));
			if (box && opposite && corners.length === 4) {
				return [span(box, opposite)];
			}
			const [upper, lower] = corners;
			const isDiagonal = upper && lower && corners.length === 2 && upper.x !== lower.x && upper.y !== lower.y;
			return isDiagonal ? [band(upper, lower)] : straight;
		}),
	);
}
