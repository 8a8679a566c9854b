/** The seeds of property tests and random tests. They are the same in every run, unless the variable TEST_SEED is set. */
import assert from 'node:assert/strict';

const DEFAULT_SEED = 1;

const TEST_SEED = readSeed('TEST_SEED') ?? DEFAULT_SEED;

/**
 * Returns `base` by default, and a different seed for each other value of TEST_SEED. The variable SEED sets the result directly, to repeat the
 * seed that a failed test has printed.
 */
export function testSeed(base = DEFAULT_SEED): number {
	return readSeed('SEED') ?? base + TEST_SEED - DEFAULT_SEED;
}

/** Returns `count` consecutive seeds. */
export function testSeeds(count: number): readonly number[] {
	return Array.from({ length: count }, (_, i) => testSeed() + i);
}

/** Returns the variable that repeats this run, as a shell assignment. */
export function describeSeed(): string {
	const seed = readSeed('SEED');
	return seed === null ? `TEST_SEED=${TEST_SEED}` : `SEED=${seed}`;
}

function readSeed(variable: string): number | null {
	const text = process.env[variable] ?? '';
	assert.ok(/^\d{0,15}$/.test(text), `${variable}=${text}: must be a non-negative integer of at most 15 digits`);
	return text === '' ? null : Number(text);
}
