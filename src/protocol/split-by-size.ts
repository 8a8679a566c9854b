/** Divides a list into consecutive groups of a limited total size. */

export interface Group {
	readonly lo: number;
	readonly hi: number;
}

/** An item above `sizeMax` forms a group of its own. An empty list yields one empty group. */
export function splitBySize<Item>(items: readonly Item[], sizeOf: (item: Item) => number, sizeMax: number): readonly Group[] {
	const groups: Group[] = [];
	let lo = 0;
	let total = 0;
	items.forEach((item, at) => {
		const size = sizeOf(item);
		if (at > lo && total + size > sizeMax) {
			groups.push({ lo, hi: at });
			lo = at;
			total = 0;
		}
		total += size;
	});
	groups.push({ lo, hi: items.length });
	return groups;
}
