/** Places the labels of a chart's markers, so that they avoid each other and the edges. Positions are in canvas pixels. */

export interface Mark {
	/** Unix seconds. */
	readonly at: number;
	readonly text: string;
	/** The labels of major marks are placed first. */
	readonly isMajor: boolean;
}

export interface MarkLabel {
	/** The position of the marker's line. */
	readonly x: number;
	readonly width: number;
	readonly isMajor: boolean;
}

export interface LabelArea {
	readonly left: number;
	readonly width: number;
	/** The distance between a line and its label. */
	readonly gap: number;
}

/**
 * Returns the left edge of each label, or null if it fits on neither side of its line. The markers must be ordered from left to right. Where major
 * marks compete, the newest keeps its label.
 */
export function placeLabels(labels: readonly MarkLabel[], area: LabelArea): readonly (number | null)[] {
	const lefts = new Map<MarkLabel, number>();
	const isFree = (left: number, width: number): boolean =>
		left >= area.left &&
		left + width <= area.left + area.width &&
		[...lefts].every(([other, otherLeft]) => left >= otherLeft + other.width + 2 * area.gap || left + width + 2 * area.gap <= otherLeft);
	for (const label of [...labels.filter(({ isMajor }) => isMajor).reverse(), ...labels.filter(({ isMajor }) => !isMajor)]) {
		const left = [label.x + area.gap, label.x - area.gap - label.width].find((each) => isFree(each, label.width));
		if (left !== undefined) {
			lefts.set(label, left);
		}
	}
	return labels.map((label) => lefts.get(label) ?? null);
}
