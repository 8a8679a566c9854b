/** Builds quorate-VERSION-linux-ARCH.tar.gz, which runs from any directory without installation or a system Node. */
import { chmodSync, copyFileSync, cpSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ETCD_COMMANDS } from './drop-in.ts';
import { copyManual } from './manual.ts';
import type { Architecture, PackageOptions } from './program.ts';
import { makeTar, run } from './tools.ts';

/** glibc's dynamic loader for each architecture. The start script checks for it, because the shell would only report Node as "not found". */
const LOADERS: Readonly<Record<Architecture, string>> = { x64: '/lib64/ld-linux-x86-64.so.2', arm64: '/lib/ld-linux-aarch64.so.1' };

const startScript = (architecture: Architecture, command: readonly string[]): string => `#!/bin/sh
# This script may be invoked through a symlink.
lib=$(dirname "$(dirname "$(readlink -f "$0")")")/lib
if [ ! -e ${LOADERS[architecture]} ]; then
	echo 'quorate: this archive requires Linux on ${architecture} with glibc 2.34 or later. On other systems, install the npm package.' >&2
	exit 2
fi
exec "$lib/node" "$lib/dist/src/cli/launcher.js" ${[...command, '"$@"'].join(' ')}
`;

export function buildArchive({ release, architecture, program, checkout, work, output }: PackageOptions): void {
	const name = `quorate-${release.version}-linux-${architecture}`;
	const directory = join(work, name);
	writeScript(join(directory, 'bin', 'quorate'), startScript(architecture, []));
	// These are not in bin, so that adding bin to the PATH does not hide an installed etcd.
	for (const command of ETCD_COMMANDS) {
		writeScript(join(directory, 'etcd-bin', command), startScript(architecture, [command]));
	}
	cpSync(program, join(directory, 'lib'), { recursive: true });
	for (const file of ['LICENSE', 'SECURITY.md']) {
		renameSync(join(directory, 'lib', file), join(directory, file));
	}
	copyManual({ checkout, directory });
	const unit = readFileSync(join(checkout, 'config', 'systemd', 'quorate.service'), 'utf8');
	writeFileSync(
		join(directory, 'quorate.service'),
		unit.replace('ExecStart=/usr/bin/', 'ExecStart=/usr/local/bin/').replace(/^Documentation=.*\n/m, ''),
	);
	copyFileSync(join(checkout, 'config', 'default.yml'), join(directory, 'quorate.yml'));
	const file = join(output, `${name}.tar`);
	makeTar({ directory: work, file, seconds: release.seconds });
	// This is faster than gzip, and 2% smaller, which keeps the archive below 60 MB.
	run('libdeflate-gzip', ['-9', file]);
}

function writeScript(file: string, text: string): void {
	mkdirSync(dirname(file), { recursive: true });
	writeFileSync(file, text);
	chmodSync(file, 0o755);
}
