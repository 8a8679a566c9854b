/** Tracks which pairs of a procedure and an accident have occurred, and prefers seeds that draw the others. A pair is written `procedure+accident`. */
import { ACCIDENTS, applies, drawPlan, PROCEDURES } from './plan.ts';

export const PAIRS = PROCEDURES.flatMap((procedure) =>
	ACCIDENTS.filter((accident) => applies(accident, procedure)).map(({ name }) => `${procedure.name}+${name}`),
);
export const CANDIDATES = 100;

/** Among the CANDIDATES seeds from `first` on, returns the one that draws the most pairs that are not in `met`. */
export function mostNovelSeed(first: number, met: ReadonlySet<string>): number {
	const counts = Array.from({ length: CANDIDATES }, (_, i) => pairsOf(first + i).filter((pair) => !met.has(pair)).length);
	return first + counts.indexOf(Math.max(...counts));
}

function pairsOf(seed: number): readonly string[] {
	return drawPlan(seed).steps.flatMap(({ procedure, accidents }) => accidents.map(({ accident }) => `${procedure.name}+${accident.name}`));
}
