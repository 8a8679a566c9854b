/** `npm run release -- VERSION`: sets the version, builds all packages, and commits and tags the release in the local repository. */
import { parseArgs } from 'node:util';
import { buildPackages, KINDS, ROOT, runScript } from './build.ts';
import { ARCHITECTURES } from './program.ts';
import { finishRelease, prepareRelease } from './release-commit.ts';

const HELP = `Usage: npm run release -- VERSION

Sets the version, builds all packages into packages/, and creates a commit and the tag vVERSION.
Nothing is pushed or published. If a step fails, the repository is unchanged.

VERSION is MAJOR.MINOR.PATCH, optionally followed by -alpha.N, -beta.N or -rc.N.
The maintainer of the Debian package is DEBFULLNAME <DEBEMAIL>, or your git identity if those are unset.
See docs/internals/releases.md.
`;

async function main(args: string[]): Promise<void> {
	const { values, positionals } = parseArgs({ args, options: { help: { type: 'boolean' } }, allowPositionals: true });
	if (values.help === true) {
		process.stdout.write(HELP);
		return;
	}
	const [version] = positionals;
	if (version === undefined || positionals.length > 1) {
		throw new Error(`expected one version\n${HELP.trimEnd()}`);
	}
	const prepared = prepareRelease({ root: ROOT, version, environment: process.env });
	const { commit, tag, maintainer } = prepared;
	process.stdout.write(`Releasing ${version}, maintained by ${maintainer}\n`);
	await buildPackages({ commit, architectures: ARCHITECTURES, kinds: KINDS, maintainer: null }, { onBuilt: () => finishRelease(prepared) });
	process.stdout.write(`Committed ${commit.slice(0, 8)} and tagged it ${tag}. The packages are in packages/. Nothing was pushed or published.\n`);
}

await runScript('release', main);
