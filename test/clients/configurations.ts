/** The server configurations that the client suites run against: the default, one thread per actor, groups of actors, and several workers. */
import { availableParallelism } from 'node:os';
import { isFullForm } from '../support/full-form.ts';
import { flagsFromEnvironment } from '../support/members/flags-from-environment.ts';

export interface Configuration {
	readonly title: string;
	/** Flag names have no leading dashes. */
	readonly flags: Readonly<Record<string, string>>;
}

/** The default is one thread on up to three cores, and one thread per actor on four or more. In the latter case, `single` gets its own entry. */
const ALL: readonly Configuration[] = [
	{ title: 'default', flags: {} },
	{ title: 'one thread per actor', flags: { placement: 'own' } },
	{ title: 'actors in groups', flags: { placement: 'raft+log+peer,store,watch+api' } },
	{ title: 'one thread per actor, four API workers, two watch workers', flags: { placement: 'own', 'api-lanes': '4', 'watch-lanes': '2' } },
	...(availableParallelism() >= 4 ? [{ title: 'one thread', flags: { placement: 'single' } }] : []),
];

/**
 * The extra configuration for suites that stress communication between threads. Each thread costs a third of a second, so it separates only the
 * actors between which watches could go wrong.
 */
const THREAD_STRESS: Configuration = {
	title: 'two API workers, two watch workers and the store, each on its own thread',
	flags: { placement: 'raft+log+peer,store,watch,api', 'api-lanes': '2', 'watch-lanes': '2' },
};

/**
 * Returns all configurations in a full run (npm run prove -- clients). Otherwise it returns the default, and one more for a suite that stresses the
 * threads. If QUORATE_FLAGS is set, it defines the only configuration.
 */
export function configurations(stresses: 'calls' | 'threads' = 'calls'): readonly Configuration[] {
	const flags = flagsFromEnvironment();
	if (flags !== null) {
		return [{ title: process.env['QUORATE_FLAGS'] || 'default', flags }];
	}
	if (isFullForm) {
		return ALL;
	}
	return [...ALL.slice(0, 1), ...(stresses === 'threads' ? [THREAD_STRESS] : [])];
}
