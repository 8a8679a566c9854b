/**
 * The optional programs, privileges and operating system that tests need. A test file declares its own in a line such as `// Needs: etcd, linux`,
 * and the runner skips the file if one of them is missing.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { makeTempDirectory } from '../support/cleanup.ts';
import { findBucketServer, PROGRAMS } from './setup.ts';

interface Prerequisite {
	isPresent(): boolean;
	/** How to get it. */
	readonly help: string;
}

export interface Missing {
	readonly name: string;
	readonly help: string;
	/** The test files that need it. */
	readonly files: readonly string[];
}

const succeeds = (program: string, ...args: readonly string[]): boolean => spawnSync(program, args, { stdio: 'ignore' }).status === 0;

const PREREQUISITES: Readonly<Record<string, Prerequisite>> = {
	...Object.fromEntries(
		Object.entries(PROGRAMS).map(([name, row]) => [
			name,
			{ isPresent: () => succeeds(row.program, ...row.arguments), help: `apt-get install ${row.package}` },
		]),
	),
	weed: { isPresent: () => findBucketServer() !== null, help: 'install SeaweedFS, or micromamba so that npm run test:setup can download it' },
	linux: { isPresent: () => process.platform === 'linux', help: 'run the tests on Linux' },
	// In a container, even root may be unable to mount. This mount ends with its private namespace.
	root: { isPresent: () => succeeds('unshare', '--mount', 'mount', '-t', 'tmpfs', 'probe', tmpdir()), help: 'run the tests as root, on Linux' },
	'shared-memory': { isPresent: () => succeeds('test', '-w', '/dev/shm'), help: 'mount a writable tmpfs on /dev/shm' },
	namespaces: {
		isPresent: () => succeeds('unshare', '--map-root-user', '--pid', '--fork', 'true'),
		help: 'run the tests on Linux, as a user who may create user namespaces',
	},
};

export function needsOf(file: string): readonly string[] {
	return /^\/\/ Needs: (.*)$/m.exec(readFileSync(file, 'utf8'))?.[1]?.split(', ') ?? [];
}

export function findMissing(files: readonly string[]): readonly Missing[] {
	const needs = files.flatMap((file) => needsOf(file).map((name) => ({ name, file })));
	return [...Map.groupBy(needs, ({ name }) => name)].flatMap(([name, users]) => {
		const prerequisite = PREREQUISITES[name];
		assert.ok(prerequisite !== undefined, `${users[0]?.file} needs ${name}, which is not one of ${Object.keys(PREREQUISITES).join(', ')}`);
		return prerequisite.isPresent() ? [] : { name, help: prerequisite.help, files: users.map(({ file }) => file) };
	});
}

/** Returns a PATH on which the programs that `files` do not declare fail. A missing declaration then shows on machines that have the program, too. */
export function pathOfDeclared(files: readonly string[]): string {
	const declared = files.flatMap(needsOf);
	const folder = makeTempDirectory('undeclared');
	for (const [name, { program }] of Object.entries(PROGRAMS)) {
		if (name === program && !declared.includes(name)) {
			writeFileSync(join(folder, name), `#!/bin/sh\necho 'the test file must declare "// Needs: ${name}"' >&2\nexit 127\n`, { mode: 0o755 });
		}
	}
	return `${folder}${delimiter}${process.env['PATH']}`;
}
