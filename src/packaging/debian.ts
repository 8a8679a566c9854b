/** Builds quorate_VERSION_ARCH.deb, which installs the program in /usr/lib/quorate as a systemd service with its own user. */
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { copyManual } from './manual.ts';
import { manualPageOf } from './manual-page.ts';
import { DEBIAN_ARCHITECTURES, type PackageOptions, type Release } from './program.ts';
import { compress, run } from './tools.ts';
import { debianVersionOf } from './versions.ts';

const KIBIBYTE = 1_024;
const SOURCES = 'src/packaging/debian';
const PROGRAM = 'usr/lib/quorate';
const LAUNCHER = 'dist/src/cli/launcher.js';
const DOCUMENTS = 'usr/share/doc/quorate';
/** Debian policy requires the best gzip compression for manual pages and changelogs. */
const GZIP_BEST = 9;

/** The path in the package, and the path in the checkout that it is copied from. */
const COPIED = {
	DEBIAN: `${SOURCES}/DEBIAN`,
	etc: `${SOURCES}/etc`,
	'usr/bin/quorate': `${SOURCES}/usr/bin/quorate`,
	'usr/lib/systemd/system': 'config/systemd',
	'usr/share/lintian/overrides/quorate': `${SOURCES}/lintian-overrides`,
	[`${DOCUMENTS}/copyright`]: `${SOURCES}/copyright`,
	[`${DOCUMENTS}/quorate.yml`]: 'config/default.yml',
};

export function buildDebian({ release, architecture, program, checkout, work, output }: PackageOptions): void {
	const tree = join(work, 'tree');
	for (const [path, source] of Object.entries(COPIED)) {
		cpSync(join(checkout, source), join(tree, path), { recursive: true });
	}
	copyProgram(program, join(tree, PROGRAM));
	renameSync(join(tree, PROGRAM, 'SECURITY.md'), join(tree, DOCUMENTS, 'SECURITY.md'));
	copyManual({ checkout, directory: join(tree, DOCUMENTS) });
	writeCompressed(join(tree, DOCUMENTS, 'changelog'), changelogOf(release));
	writeCompressed(join(tree, DOCUMENTS, 'NEWS'), readFileSync(join(checkout, 'CHANGELOG.md'), 'utf8'));
	writeCompressed(join(tree, 'usr/share/man/man1/quorate.1'), manualPageOf(readHelp(checkout, join(work, 'cache')), release));
	const files = listFiles(tree);
	const checksums = files.filter(({ path }) => !path.startsWith('etc/')).map(({ path, md5 }) => `${md5}  ${path}\n`);
	writeFileSync(join(tree, 'DEBIAN/md5sums'), checksums.join(''));
	// Add up file sizes rather than disk usage, so that the result is the same on every file system.
	const kibibytes = Math.ceil(files.reduce((sum, { bytes }) => sum + bytes, 0) / KIBIBYTE);
	writeFileSync(join(tree, 'DEBIAN/control'), controlOf(release, DEBIAN_ARCHITECTURES[architecture], kibibytes));
	run('chmod', ['--recursive', 'u=rwX,go=rX', tree]);
	const file = join(output, `quorate_${debianVersionOf(release.version)}_${DEBIAN_ARCHITECTURES[architecture]}.deb`);
	// Debian's tools accept only gzip and xz. Higher levels of xz take much longer.
	run('dpkg-deb', ['--root-owner-group', '-Zxz', '-z2', '--build', tree, file], { environment: { SOURCE_DATE_EPOCH: String(release.seconds) } });
}

function copyProgram(program: string, directory: string): void {
	cpSync(program, directory, { recursive: true });
	// The copyright file refers to Debian's copy of the license.
	rmSync(join(directory, 'LICENSE'));
	// Only Node is executed directly. The launcher's first line would select the system's Node, on which the package does not depend.
	const launcher = join(directory, LAUNCHER);
	writeFileSync(launcher, readFileSync(launcher, 'utf8').replace(/^#!.*/, ''));
	run('find', [join(directory, 'dist'), join(directory, 'node_modules'), '-type', 'f', '-exec', 'chmod', 'a-x', '{}', '+']);
}

function controlOf({ version, description, maintainer }: Release, architecture: string, kibibytes: number): string {
	const synopsis = description.replace(/^An? |\.$/g, '');
	return `Package: quorate
Version: ${debianVersionOf(version)}
Architecture: ${architecture}
Maintainer: ${maintainer}
Installed-Size: ${kibibytes}
Depends: libc6 (>= 2.34), libstdc++6 (>= 11), libatomic1, libgcc-s1, adduser, init-system-helpers (>= 1.52)
Section: database
Priority: optional
Description: ${synopsis}
 quorate stores configuration, locks and elections on one or more machines,
 and serves etcd's v2 and v3 APIs. The package includes its own Node runtime.
`;
}

function changelogOf({ version, maintainer, seconds }: Release): string {
	return `quorate (${debianVersionOf(version)}) unstable; urgency=medium

  * Release ${version}. The changes are listed in NEWS.gz.

 -- ${maintainer}  ${new Date(seconds * 1_000).toUTCString().replace('GMT', '+0000')}
`;
}

/** Runs the checkout, because the staged program may be for another architecture. The compile cache must stay out of dist, which is packaged. */
function readHelp(checkout: string, cache: string): string {
	return run(process.execPath, [join(checkout, LAUNCHER), '--help-all'], { environment: { NODE_COMPILE_CACHE: cache } });
}

function writeCompressed(file: string, text: string): void {
	mkdirSync(dirname(file), { recursive: true });
	writeFileSync(file, text);
	compress(file, GZIP_BEST);
}

/** Lists the files that the package installs. */
function listFiles(tree: string): readonly { readonly path: string; readonly bytes: number; readonly md5: string }[] {
	const entries = readdirSync(tree, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
	const paths = entries.map(({ parentPath, name }) => relative(tree, join(parentPath, name))).filter((path) => !path.startsWith('DEBIAN/'));
	return paths.sort().map((path) => {
		const content = readFileSync(join(tree, path));
		return { path, bytes: content.length, md5: createHash('md5').update(content).digest('hex') };
	});
}
