/** Release version numbers: their syntax and order, and the files that contain the current one. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The pre-release suffixes are limited to those that npm, Helm and dpkg sort alike. Image tags cannot contain build metadata (`+`). */
const SYNTAX = /^(0|[1-9]\d{0,8})\.(0|[1-9]\d{0,8})\.(0|[1-9]\d{0,8})(?:-(alpha|beta|rc)\.(0|[1-9]\d{0,8}))?$/;
const STAGES = ['alpha', 'beta', 'rc', 'final'];
const ANY_VERSION = String.raw`\d+\.\d+\.\d+(?:[-~](?:alpha|beta|rc)\.\d+)?`;
const UNRELEASED = /^## Unreleased$/m;

interface Occurrence {
	/** A glob pattern, relative to the root of the repository. */
	readonly files: string;
	/** A regular expression for the text directly before the version. */
	readonly prefix: string;
	readonly isDebian?: true;
}

const PAGES_AND_MANIFESTS = '{README.md,docs/**/*.md,config/**/*.{md,yml,yaml}}';
const OCCURRENCES: readonly Occurrence[] = [
	{ files: '{package,package-lock}.json', prefix: String.raw`"name": "quorate",\s+"version": "` },
	{ files: 'src/base/version.ts', prefix: "QUORATE_VERSION = '" },
	{ files: 'config/helm/*/Chart.yaml', prefix: `^(?:version|appVersion): ["']?` },
	// File names and image tags. Other mentions, such as a row of the upgrade table, refer to a specific release and must stay.
	{ files: PAGES_AND_MANIFESTS, prefix: String.raw`\bquorate(?:-[a-z]+)*[-:.]` },
	{ files: PAGES_AND_MANIFESTS, prefix: String.raw`\bquorate_`, isDebian: true },
];

/** Returns the numbers by which versions are ordered. Throws if `version` is not a valid version. */
function sortKeyOf(version: string): readonly number[] {
	const match = SYNTAX.exec(version);
	if (match === null) {
		throw new Error(`the version must be MAJOR.MINOR.PATCH, optionally followed by -alpha.N, -beta.N or -rc.N, got ${JSON.stringify(version)}`);
	}
	const [, major, minor, patch, stage = 'final', count = 0] = match;
	return [major, minor, patch, STAGES.indexOf(stage), count].map(Number);
}

export function isLater(version: string, { than }: { readonly than: string }): boolean {
	const [left, right] = [sortKeyOf(version), sortKeyOf(than)];
	return (left.map((part, i) => part - (right[i] ?? 0)).find((difference) => difference !== 0) ?? 0) > 0;
}

/** dpkg sorts `1.0.0~rc.1` before `1.0.0`, but would read `-rc.1` as a revision and sort it after. */
export function debianVersionOf(version: string): string {
	return version.replace('-', '~');
}

function withoutSuffix(version: string): string {
	return version.replace(/-.*/, '');
}

/** Returns the new content of each file that has a version other than `version`, by path. The changelog is not included. */
export function filesWithVersion(root: string, version: string): ReadonlyMap<string, string> {
	const changed = new Map<string, string>();
	for (const { files, prefix, isDebian } of OCCURRENCES) {
		const pattern = new RegExp(`(${prefix})${ANY_VERSION}`, 'gm');
		for (const path of globSync(files, { cwd: root })) {
			const before = changed.get(path) ?? readFileSync(join(root, path), 'utf8');
			const after = before.replace(pattern, (_, start: string) => start + (isDebian === true ? debianVersionOf(version) : version));
			if (after !== before) {
				changed.set(path, after);
			}
		}
	}
	return changed;
}

/** Returns the content of each file that the release of `version` changes, by path. Throws if `version` cannot be the next release. */
export function filesOfRelease(root: string, version: string): ReadonlyMap<string, string> {
	const read = (path: string): string => readFileSync(join(root, path), 'utf8');
	const { version: current } = JSON.parse(read('package.json')) as { readonly version: string };
	if (!isLater(version, { than: current })) {
		throw new Error(`the version must be later than the current version ${current}, got ${version}. To rebuild a release, use npm run package`);
	}
	const changelog = read('CHANGELOG.md');
	// A pre-release can be promoted without further changes.
	const canPromote = withoutSuffix(current) === withoutSuffix(version);
	if (!UNRELEASED.test(changelog) && !canPromote) {
		throw new Error('CHANGELOG.md has no section "## Unreleased": describe the changes first');
	}
	if (!read('docs/how-to/upgrades.md').includes(`\n| ${withoutSuffix(version)} |`)) {
		throw new Error(`the table in docs/how-to/upgrades.md has no row for ${withoutSuffix(version)}: add its protocol version and formats`);
	}
	const heading = UNRELEASED.test(changelog) ? UNRELEASED : `## ${current}`;
	return new Map([...filesWithVersion(root, version), ['CHANGELOG.md', changelog.replace(heading, `## ${version}`)]]);
}
