/**
 * The git steps of a release. The release commit is first created without any reference to it, and the packages are built from that commit. The
 * branch, the tags and the working tree change only after the build has succeeded, so a failed or killed build leaves nothing to undo.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type RunOptions, run } from './tools.ts';
import { filesOfRelease } from './versions.ts';

export interface ReleaseOptions {
	readonly root: string;
	readonly version: string;
	/** DEBFULLNAME and DEBEMAIL are read from here. */
	readonly environment: NodeJS.ProcessEnv;
}

export interface PreparedRelease {
	readonly root: string;
	readonly parent: string;
	readonly commit: string;
	readonly tag: string;
	readonly maintainer: string;
}

function git(root: string, args: readonly string[], options: RunOptions = {}): string {
	return run('git', args, { ...options, cwd: root }).trimEnd();
}

/** Checks the version and the repository, and creates the release commit. */
export function prepareRelease({ root, version, environment }: ReleaseOptions): PreparedRelease {
	const files = filesOfRelease(root, version);
	const tag = `v${version}`;
	requireCleanTree(root);
	if (git(root, ['branch', '--show-current']) === '') {
		throw new Error('HEAD is detached: check out the branch that should get the release commit');
	}
	if (git(root, ['tag', '--list', tag]) !== '') {
		throw new Error(`the tag ${tag} already exists`);
	}
	const { name, email } = maintainerOf(root, environment);
	const parent = git(root, ['rev-parse', 'HEAD']);
	// Unlike git commit, git commit-tree ignores this setting.
	const signing = git(root, ['config', '--type=bool', '--default=false', 'commit.gpgSign']) === 'true' ? ['-S'] : [];
	const commit = git(root, ['commit-tree', ...signing, '-p', parent, '-m', `release: ${version}`, writeTree(root, files)], {
		environment: { GIT_AUTHOR_NAME: name, GIT_AUTHOR_EMAIL: email },
	});
	return { root, parent, commit, tag, maintainer: `${name} <${email}>` };
}

/** Tags the release commit, and advances the branch and the working tree to it. */
export function finishRelease({ root, parent, commit, tag }: PreparedRelease): void {
	if (git(root, ['rev-parse', 'HEAD']) !== parent) {
		throw new Error('HEAD changed during the build');
	}
	git(root, ['tag', '--annotate', '--message', `quorate ${tag.slice(1)}`, tag, commit]);
	try {
		git(root, ['merge', '--quiet', '--ff-only', commit]);
	} catch (error) {
		git(root, ['tag', '--delete', tag]);
		throw error;
	}
}

function requireCleanTree(root: string): void {
	const changes = git(root, ['status', '--porcelain', '--untracked-files=normal']);
	if (changes !== '') {
		throw new Error(`the working tree has uncommitted changes: commit or remove them\n${changes}`);
	}
}

/** The maintainer becomes the author of the release commit. A later build reads it from there, and so produces the same Debian package. */
function maintainerOf(root: string, { DEBFULLNAME, DEBEMAIL }: NodeJS.ProcessEnv): { readonly name: string; readonly email: string } {
	const [, gitName = '', gitEmail = ''] = /^(.*) <(.*)>/.exec(git(root, ['var', 'GIT_COMMITTER_IDENT'])) ?? [];
	// Debian's tools also accept DEBEMAIL in the form "NAME <ADDRESS>".
	const [, debianName, debianEmail = DEBEMAIL] = /^(.+?)\s*<(.*)>$/.exec(DEBEMAIL ?? '') ?? [];
	const email = debianEmail || gitEmail;
	if (!/^[^\s@<>]+@[a-z\d-]+(?:\.[a-z\d-]+)+$/i.test(email) || email.endsWith('.localdomain')) {
		throw new Error(`the Debian package needs the maintainer's mail address, got ${JSON.stringify(email)}: set DEBEMAIL, or user.email in git`);
	}
	return { name: DEBFULLNAME || debianName || gitName, email };
}

/** Returns the tree of HEAD with `files` replaced. It uses a temporary index, so that the repository's own index is untouched. */
function writeTree(root: string, files: ReadonlyMap<string, string>): string {
	const directory = mkdtempSync(join(tmpdir(), 'quorate-release-'));
	const environment = { GIT_INDEX_FILE: join(directory, 'index') };
	try {
		git(root, ['read-tree', 'HEAD'], { environment });
		for (const [path, input] of files) {
			const [mode = ''] = git(root, ['ls-files', '--stage', '--', path], { environment }).split(' ');
			// A file that git ignores has no mode, and is not part of the release.
			if (mode !== '') {
				const blob = git(root, ['hash-object', '-w', '--stdin', '--path', path], { input });
				git(root, ['update-index', '--cacheinfo', mode, blob, path], { environment });
			}
		}
		return git(root, ['write-tree'], { environment });
	} finally {
		rmSync(directory, { recursive: true, force: true });
	}
}
