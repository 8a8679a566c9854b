/** A sparkline of a value over the last minute. Its axis starts at zero, so that small changes look small. */
import { increases, type Scrape, totalOf } from '../../../base/text/metric-lines.ts';

const WIDTH = 64;
const HEIGHT = 18;
const POINTS_MIN = 3;
const MILLISECONDS_PER_SECOND = 1_000;

export function Sparkline({ values }: { readonly values: readonly number[] }) {
	if (values.length < POINTS_MIN) {
		return null;
	}
	const highest = Math.max(...values, Number.MIN_VALUE);
	const points = values.map((value, i) => {
		const [x, y] = [(WIDTH * i) / (values.length - 1), HEIGHT - 1 - ((HEIGHT - 2) * Math.max(0, value)) / highest];
		return `${x.toFixed(1)},${y.toFixed(1)}`;
	});
	return (
		<svg class="curve" width={WIDTH} height={HEIGHT} aria-hidden="true">
			<polyline points={points.join(' ')} />
		</svg>
	);
}

/** Returns a gauge's value at each scrape. */
export function levelsOf(scrapes: readonly Scrape[], name: string): readonly number[] {
	return scrapes.map(({ samples }) => totalOf(samples, name));
}

/** Returns a counter's per-second rate between consecutive scrapes. Samples for which `pick` returns null are skipped. */
export function ratesOf(scrapes: readonly Scrape[], name: string, pick: Parameters<typeof increases>[3] = () => ''): readonly number[] {
	return scrapes.slice(1).map((scrape, i) => {
		const before = scrapes[i] ?? scrape;
		const sum = [...increases(before, scrape, name, pick).values()].reduce((total, each) => total + each, 0);
		return scrape.at === before.at ? 0 : (MILLISECONDS_PER_SECOND * sum) / (scrape.at - before.at);
	});
}
