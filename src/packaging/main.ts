/** `npm run package`: builds the packages from the last commit, without changing the version. */
import { parseArgs } from 'node:util';
import { buildPackages, KINDS, runScript } from './build.ts';
import { ARCHITECTURES } from './program.ts';

const HELP = `Usage: npm run package -- [--arch ${ARCHITECTURES.join(',')}] [--only ${KINDS.join(',')}] [--maintainer 'NAME <ADDRESS>']

Builds the last commit into packages/. Requires Linux with GNU tar, dpkg-deb and, for the images, apt-get.
The maintainer of the Debian package defaults to the author of the commit.
`;

async function main(args: string[]): Promise<void> {
	const text = { type: 'string' } as const;
	const { values } = parseArgs({ args, options: { arch: text, only: text, maintainer: text, help: { type: 'boolean' } } });
	if (values.help === true) {
		process.stdout.write(HELP);
		return;
	}
	const { maintainer = null } = values;
	if (maintainer !== null && !/^[^<>\n]+ <[^\s@<>]+@[^\s@<>]+>$/.test(maintainer)) {
		throw new Error(`--maintainer must have the form NAME <ADDRESS>, got ${JSON.stringify(maintainer)}`);
	}
	const architectures = choose('--arch', values.arch, ARCHITECTURES);
	await buildPackages({ commit: 'HEAD', architectures, kinds: choose('--only', values.only, KINDS), maintainer });
}

function choose<T extends string>(option: string, text: string | undefined, known: readonly T[]): readonly T[] {
	const names = text?.split(',') ?? known;
	const chosen = known.filter((each) => names.includes(each));
	const unknown = names.find((name) => !known.some((each) => each === name));
	if (unknown !== undefined) {
		throw new Error(`${option} must be one of ${known.join(', ')}, got ${JSON.stringify(unknown)}`);
	}
	return chosen;
}

await runScript('package', main);
