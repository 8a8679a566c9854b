/**
 * Decides which files `npm run test:unit`, `npm test` and `npm run prove -- extended` run, and with which --placement. A file declares this in lines
 * of its own. `// Tier: extended` keeps it out of `npm test`. With `// Placement: own`, it runs with `own`, and the extended tests repeat it with
 * `single`.
 */
import { globSync, readFileSync } from 'node:fs';
import type { Group } from './run-files.ts';

const UNIT_SUITES = ['paper', 'transcripts', 'robustness', 'unit'];
/** In run order: first the suites that find the most in the least time, then the slow ones, and last the fastest, so that all cores finish together. */
const SUITES = ['tidy', 'types', 'sim', 'models', 'drills', 'cluster', 'clients', 'crash', 'compat', ...UNIT_SUITES];
/** The unit tier leaves to `npm test` the randomized searches, and the tests with whole stores, backups, packages, peer links or other programs. */
const SLOW_UNITS =
	/\.property\.|\/(random-cluster|simulation|log-model|recovery|snapshot)\.test|\/(storage\/(lmdb|store|etcd)|backups|peers|packaging)\//;
const STARTS_PROGRAMS = /from '(node:child_process|.*\/support\/\w+\/(member|run|quorate-ctl|child-process|bucket-server)\.ts)'/;

export const SUITE_FILES = SUITES.flatMap((suite) => globSync(`test/${suite}/**/*.test.ts`).sort());
const EXTENDED_FILES = SUITE_FILES.filter((file) => declares(file, { name: 'Tier', value: 'extended' }));
const THREADED_FILES = SUITE_FILES.filter((file) => declares(file, { name: 'Placement', value: 'own' }));

export function isUnit(file: string): boolean {
	return (
		UNIT_SUITES.some((suite) => file.startsWith(`test/${suite}/`)) && !SLOW_UNITS.test(file) && !STARTS_PROGRAMS.test(readFileSync(file, 'utf8'))
	);
}

export function isExtended(file: string): boolean {
	return EXTENDED_FILES.includes(file);
}

export function placementOf(files: readonly string[]): string {
	return process.env['TEST_PLACEMENT'] ?? (files.some((file) => THREADED_FILES.includes(file)) ? 'own' : 'single');
}

export function extendedGroups(): readonly Group[] {
	const repeated = process.env['TEST_PLACEMENT'] === undefined ? THREADED_FILES : [];
	return [
		...EXTENDED_FILES.map((file) => ({ files: [file], placement: placementOf([file]) })),
		...repeated.map((file) => ({ files: [file], placement: 'single' })),
	];
}

function declares(file: string, { name, value }: Readonly<Record<'name' | 'value', string>>): boolean {
	const declared = new RegExp(`^// ${name}: (.*)$`, 'm').exec(readFileSync(file, 'utf8'))?.[1];
	if (declared !== undefined && declared !== value) {
		throw new Error(`${file}: "${name}: ${declared}" must be "${name}: ${value}"`);
	}
	return declared !== undefined;
}
