// Needs: git
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { readRelease } from '../../../src/packaging/program.ts';
import { finishRelease, type PreparedRelease, prepareRelease } from '../../../src/packaging/release-commit.ts';
import { run } from '../../../src/packaging/tools.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';

const FILES = {
	'package.json': '{ "name": "quorate", "version": "1.2.0" }\n',
	'src/base/version.ts': "export const QUORATE_VERSION = '1.2.0';\n",
	'CHANGELOG.md': '## Unreleased\n\n## 1.2.0\n',
	'docs/how-to/upgrades.md': '| Release |\n| 1.3.0 |\n',
	'docs/install.md': 'quorate_1.2.0_amd64.deb quorate-1.2.0-linux-x64.tar.gz quorate:1.2.0, since quorate 1.2.0\n',
};
const SETTINGS = { 'user.name': 'Git User', 'user.email': 'git@example.org', 'commit.gpgSign': 'false', 'tag.gpgSign': 'false' };

const git = (root: string, ...args: readonly string[]): string => run('git', args, { cwd: root }).trimEnd();
const read = (root: string, path: string): string => readFileSync(join(root, path), 'utf8');
const stateOf = (root: string): readonly string[] => [git(root, 'show-ref', '--head'), git(root, 'status', '--porcelain')];
const prepare = (root: string, version: string, environment: NodeJS.ProcessEnv = {}): PreparedRelease =>
	prepareRelease({ root, version, environment });

function repository(files: Readonly<Record<string, string>> = {}): string {
	const root = makeTempDirectory('release');
	for (const [path, text] of Object.entries({ ...FILES, ...files })) {
		mkdirSync(dirname(join(root, path)), { recursive: true });
		writeFileSync(join(root, path), text);
	}
	git(root, 'init');
	for (const [name, value] of Object.entries(SETTINGS)) {
		git(root, 'config', name, value);
	}
	git(root, 'add', '.');
	git(root, 'commit', '--message', 'start');
	return root;
}

test('release: the repository is unchanged until the release is finished', () => {
	const root = repository();
	const before = stateOf(root);
	prepare(root, '1.3.0');
	assert.deepEqual(stateOf(root), before);
});

test('release: the branch ends at the tagged commit, with a clean working tree', () => {
	const root = repository();
	finishRelease(prepare(root, '1.3.0'));
	assert.equal(git(root, 'describe', '--exact-match', '--dirty'), 'v1.3.0');
});

test('release: file names and image tags get the new version, and mentions of the old release stay', () => {
	const root = repository();
	finishRelease(prepare(root, '1.3.0-rc.1'));
	const expected = 'quorate_1.3.0~rc.1_amd64.deb quorate-1.3.0-rc.1-linux-x64.tar.gz quorate:1.3.0-rc.1, since quorate 1.2.0\n';
	assert.equal(read(root, 'docs/install.md'), expected);
});

test('release: a pre-release is promoted together with its section of the changelog', () => {
	const root = repository();
	finishRelease(prepare(root, '1.3.0-rc.1'));
	finishRelease(prepare(root, '1.3.0'));
	assert.equal(read(root, 'CHANGELOG.md'), '## 1.3.0\n\n## 1.2.0\n');
});

test('release: the commit records the maintainer for later builds', () => {
	const root = repository();
	const maintainerWith = (environment: NodeJS.ProcessEnv): string =>
		readRelease(root, { commit: prepare(root, '1.3.0', environment).commit, maintainer: null }).maintainer;
	assert.deepEqual([{}, { DEBFULLNAME: 'A B', DEBEMAIL: 'a@example.org' }, { DEBEMAIL: 'C D <c@example.org>' }].map(maintainerWith), [
		'Git User <git@example.org>',
		'A B <a@example.org>',
		'C D <c@example.org>',
	]);
});

test('release: the tag is removed if the working tree cannot be updated', () => {
	const root = repository();
	const prepared = prepare(root, '1.3.0');
	writeFileSync(join(root, 'CHANGELOG.md'), 'edited during the build\n');
	const before = stateOf(root);
	assert.throws(() => finishRelease(prepared), /would be overwritten/);
	assert.deepEqual(stateOf(root), before);
});

interface Refusal {
	readonly version?: string;
	readonly files?: Readonly<Record<string, string>>;
	readonly environment?: NodeJS.ProcessEnv;
	readonly change?: (root: string) => unknown;
	readonly message: RegExp;
}

const REFUSALS: Readonly<Record<string, Refusal>> = {
	'an earlier version': { version: '1.1.9', message: /later than the current version 1\.2\.0/ },
	'the current version': { version: '1.2.0', message: /later than the current version 1\.2\.0/ },
	'an untracked file': { change: (root) => writeFileSync(join(root, 'new'), ''), message: /uncommitted changes/ },
	'an existing tag': { change: (root) => git(root, 'tag', 'v1.3.0'), message: /v1\.3\.0 already exists/ },
	'a detached HEAD': { change: (root) => git(root, 'checkout', '--detach'), message: /detached/ },
	'a changelog without new changes': { files: { 'CHANGELOG.md': '## 1.2.0\n' }, message: /no section "## Unreleased"/ },
	'a version that the upgrade table lacks': { version: '1.4.0', message: /has no row for 1\.4\.0/ },
	'a local mail address': { environment: { DEBEMAIL: 'root@localhost' }, message: /set DEBEMAIL/ },
};

for (const [title, { version = '1.3.0', files, environment, change, message }] of Object.entries(REFUSALS)) {
	test(`release: ${title} is refused`, () => {
		const root = repository(files);
		change?.(root);
		assert.throws(() => prepare(root, version, environment), message);
	});
}
