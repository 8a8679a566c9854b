/** The form of a row in the table of long tests. */
import type { NeededProgram } from '../../runner/setup.ts';

export type Environment = Readonly<Record<string, string>>;
type Parts = Readonly<Record<string, readonly string[]>>;

/** A long test that `npm run prove -- ROW` runs. It uses the same test files as `npm test`, in their full form. */
export interface ProveRow {
	/** Describes the test at its full size. */
	readonly shows: string;
	readonly files: readonly string[];
	/** Subsets of the files that can also be run by name. */
	readonly parts?: Parts;
	/** Variables that scale the short form up to the full one. FULL=1 is also set. */
	readonly environment: Environment;
	/** If set, the row runs once with each --placement in PLACEMENTS, or only with TEST_PLACEMENT if that is set. */
	readonly inBothPlacements?: true;
	/** If set, no TEST_SEED is drawn, because the row must behave like `npm test`. */
	readonly usesDefaultSeed?: true;
	/** Programs that the row needs in addition to those of `npm test`. */
	readonly programs?: readonly NeededProgram[];
	readonly release: ReleaseSize;
}

/** How the row differs from its full size in `npm run prove -- release`. */
interface ReleaseSize {
	/** The expected time on two cores. Take it from the report, once that has the row. */
	readonly minutes: number;
	/** If set, the row runs only if it or its group is named, as the weekly workflow does. */
	readonly isOptional?: true;
	readonly placement?: 'own' | 'single';
	readonly environment?: Environment;
}

export interface ProveGroup {
	readonly proves: string;
	readonly rows: Readonly<Record<string, ProveRow>>;
}

export function withParts(parts: Parts): Pick<ProveRow, 'files' | 'parts'> {
	return { files: Object.values(parts).flat(), parts };
}
