/** Lays out a squarified treemap (Bruls, Huizing and van Wijk). Each weight becomes a box of proportional area, kept as square as possible. */
import { hierarchy, treemap, treemapSquarify } from 'd3-hierarchy';

export interface Box {
	readonly left: number;
	readonly top: number;
	readonly width: number;
	readonly height: number;
}

interface Tree {
	readonly weight: number;
	readonly children?: readonly Tree[];
}

/** Returns one box per weight. The weights must be positive and in descending order. */
export function layOut(weights: readonly number[], { left, top, width, height }: Box): readonly Box[] {
	const root = hierarchy<Tree>({ weight: 0, children: weights.map((weight) => ({ weight })) }).sum(({ weight }) => weight);
	const { children = [] } = treemap<Tree>().tile(treemapSquarify.ratio(1)).size([width, height])(root);
	return children.map(({ x0, y0, x1, y1 }) => ({ left: left + x0, top: top + y0, width: x1 - x0, height: y1 - y0 }));
}
