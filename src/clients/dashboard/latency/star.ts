/**
 * The geometry of the star diagram, in pixels. The leader is in the center, with the followers to its left and right. A follower's distance shows its
 * latency on a logarithmic scale. Rings of equal latency are flattened into ellipses to fit the diagram.
 */

export interface Point {
	readonly x: number;
	readonly y: number;
}

export interface Star extends Point {
	readonly width: number;
	readonly height: number;
	/** Maps a latency to a horizontal radius. */
	readonly radiusOf: (milliseconds: number) => number;
	/** Returns the vertical radius of the ring with this horizontal radius. */
	readonly verticalRadiusOf: (radius: number) => number;
	/** The radius for followers that are not responding. */
	readonly outside: number;
	readonly pointOf: (follower: number, radius: number) => Point;
	/** Returns the position at which a two-line label starts, beside the ring with this radius. */
	readonly labelPointOf: (radius: number) => Point;
}

/** Margins for the labels at the sides and below the lowest follower. */
const MARGIN_X = 68;
const MARGIN_Y = 62;
const HEIGHT_MIN = 240;
const RADIUS_MAX = 270;
/** Leaves space for the leader and its label. */
const RADIUS_MIN = 66;
/** In a wide diagram, the nearest followers are at this share of the largest radius, which leaves space for long names. */
const NEAREST_SHARE = 0.45;
const NEAREST_MILLISECONDS = 0.2;
/** The distance from the election timeout ring to followers that are not responding. */
const OUTSIDE = 16;
/** The angle between two followers on the same side. */
const ANGLE = (50 / 180) * Math.PI;
/** Caps the vertical space, above and below the center, that is reserved for followers. */
const REACH_MAX = 100;
const LINE = 14;
/** The distance from the outermost ring to the edge. */
const MARGIN = 2;

export function starOf({ width, followers, electionMs }: { readonly width: number; readonly followers: number; readonly electionMs: number }): Star {
	const radiusMax = Math.min(RADIUS_MAX, width / 2 - MARGIN_X);
	const radiusMin = Math.max(RADIUS_MIN, NEAREST_SHARE * radiusMax);
	const right = Math.ceil(followers / 2);
	const angleOf = (follower: number): number => {
		const isRight = follower < right;
		const [position, count] = isRight ? [follower, right] : [follower - right, followers - right];
		const angle = (position - (count - 1) / 2) * ANGLE;
		return isRight ? angle : Math.PI - angle;
	};
	const reach = Math.min(REACH_MAX, radiusMax * Math.sin((Math.max(0, right - 1) / 2) * ANGLE));
	const height = Math.max(HEIGHT_MIN, 2 * (reach + MARGIN_Y));
	const [x, y] = [width / 2, height / 2 - LINE];
	const tallMax = Math.min(radiusMax, y - MARGIN);
	const verticalRadiusOf = (radius: number): number =>
		radius <= RADIUS_MIN ? radius : RADIUS_MIN + ((radius - RADIUS_MIN) * (tallMax - RADIUS_MIN)) / (radiusMax - RADIUS_MIN);
	const decades = Math.log10(Math.max(10, electionMs) / NEAREST_MILLISECONDS);
	const radiusOf = (milliseconds: number): number => {
		const share = Math.log10(Math.max(NEAREST_MILLISECONDS, milliseconds) / NEAREST_MILLISECONDS) / decades;
		return radiusMin + (radiusMax - radiusMin) * Math.min(1, share);
	};
	const pointOf = (follower: number, radius: number): Point => ({
		x: x + radius * Math.cos(angleOf(follower)),
		y: y + verticalRadiusOf(radius) * Math.sin(angleOf(follower)),
	});
	const labelPointOf = (radius: number): Point => {
		// Find the point where the ring is level with the label's second line.
		const [tall, up] = [verticalRadiusOf(radius), y - 2 * LINE - MARGIN];
		return { x: x + radius * Math.sqrt(Math.max(0, 1 - (up / tall) ** 2)) + LINE / 2, y: LINE };
	};
	return { width, height, x, y, radiusOf, verticalRadiusOf, outside: radiusMax + OUTSIDE, pointOf, labelPointOf };
}
