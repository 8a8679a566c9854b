/** Places the labels of a chart's markers, so that they avoid each other and the edges. Positions are in canvas pixels. */

export interface Mark {
	/** Unix seconds. */
	readonly at: number;
	readonly text: string;
}

export interface MarkLabel {
	/** The position of the marker's line. */
	readonly x: number;
	readonly width: number;
}

export interface LabelArea {
	readonly left: number;
	readonly width: number;
	/** The distance between a line and its label. */
	readonly gap: number;
}

/** Returns the left edge of each label, or null if it fits on neither side of its line. The markers must be ordered from left to right. */
export function placeLabels(labels: readonly MarkLabel[], area: LabelArea): readonly (number | null)[] {
	let free = area.left;
	return labels.map(({ x, width }) => {
		const left = [x + area.gap, x - area.gap - width].find((each) => each >= free && each + width <= area.left + area.width) ?? null;
		free = left === null ? free : left + width + 2 * area.gap;
		return left;
	});
}
