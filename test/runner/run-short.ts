/** Runs test files in their short form, several at a time. */
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { DATA_FOLDER, makeFolderInMemory } from '../support/data-folder.ts';
import { isBuilt } from '../support/processes/built.ts';
import { type Group, type Outcome, runFiles } from './run-files.ts';

/** Number of concurrent test processes, each with its own ports. Tests that start members spend half their time waiting for elections and TTLs. */
const CONCURRENCY = availableParallelism() + 2;
/** Only meant to stop tests that hang. A slow machine must not cause a failure. */
const GROUP_SECONDS_MAX = 600;
/** These tests need a real disk: they are about fsync or the disk under a member, or have a memory limit, against which tmpfs would count. */
const ON_DISK = /^test\/crash\/|\b(doctor|everyday)\b/;

type Environment = Readonly<Record<string, string>>;

export function runShort(groups: readonly Group[], more: (files: readonly string[]) => Environment = () => ({})): Promise<Outcome> {
	const inMemory = makeFolderInMemory();
	const common = {
		// Without a shared cache, every test process would compile the same modules again.
		NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? resolve('node_modules/.cache/test-modules'),
		// Members start from dist/, as they do for users. That takes half as long as starting from source.
		...(isBuilt() ? { QUORATE_DIST: '1' } : {}),
	};
	const environment = (files: readonly string[]): Environment => ({
		...common,
		...(inMemory === undefined || files.some((file) => ON_DISK.test(file)) ? {} : { [DATA_FOLDER]: inMemory }),
		...more(files),
	});
	return runFiles({ groups, concurrency: CONCURRENCY, groupSecondsMax: GROUP_SECONDS_MAX, environment });
}
