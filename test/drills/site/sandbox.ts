/** Prepares the private namespaces of a drill: the manual's network and paths, the user `quorate`, and the installed releases. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { dirname, resolve } from 'node:path';
import { BRIDGE } from '../../helm/network.ts';
import { cacheFolder } from '../../support/cache-folder.ts';
import { type Release, releaseCommand } from '../../support/members/releases.ts';

/** RELEASE selects an earlier build and its pages. */
export const TESTED = (process.env['RELEASE'] ?? 'current') as Release;
/** The newest comes first. */
const RELEASES: readonly Release[] = ['current', '70a90c39', '54ff9dc3', '052b9a85', '6b736ae3'];
assert.ok(RELEASES.slice(0, -1).includes(TESTED), `RELEASE is ${TESTED}, but must be one of ${RELEASES.slice(0, -1).join(', ')}`);
export const PREVIOUS = RELEASES[RELEASES.indexOf(TESTED) + 1];
export const SANDBOX = '/run/drill';
export const SERVICE_UID = 61_379;
export const COMPILE_CACHE = cacheFolder('drill-compile-cache');
const CHECKOUT = resolve(import.meta.dirname, '../../..');

/** The mounts below /run are shared, so that a volume that is unmounted here also leaves the namespaces of the other machines. */
const SETUP = `ip address add 10.0.0.254/24 dev ${BRIDGE}
mount -t tmpfs -o size=16G tmpfs /run
mount --make-shared /run
mkdir -p ${SANDBOX}/releases ${SANDBOX}/backups/quorate
chown ${SERVICE_UID} ${SANDBOX}/backups/quorate
mkdir -p -m 1777 ${COMPILE_CACHE}
{ grep -v ^quorate: /etc/passwd; echo quorate:x:${SERVICE_UID}:${SERVICE_UID}::/nonexistent:/usr/sbin/nologin; } > ${SANDBOX}/passwd
{ grep -v ^quorate: /etc/group; echo quorate:x:${SERVICE_UID}:; } > ${SANDBOX}/group
mount --bind ${SANDBOX}/passwd /etc/passwd
mount --bind ${SANDBOX}/group /etc/group`;

/** $1 is the built tree, and $2 is the installation. The service's user may be unable to reach the tree itself. */
const INSTALL = `mkdir -p "$2/node_modules" "$2/bin"
cp -a "$1/dist" "$1/docs" "$1/config" "$1/package.json" "$2"
printf '#!/bin/sh\\nexec %s/node_modules/.bin/node %s/dist/src/cli/launcher.js "$@"\\n' "$2" "$2" > "$2/bin/quorate"
chmod -R a+rX "$2"
chmod a+x "$2/bin/quorate"
mount --bind -o ro "$1/node_modules" "$2/node_modules"`;

/** True for 0.7.0 and earlier releases. */
export function isLegacy(release: Release): boolean {
	return RELEASES.indexOf(release) >= RELEASES.indexOf('052b9a85');
}

/** The drills work around the known faults of a legacy release, unless it is the tested one. */
export function hasExcusedFaults({ release }: { readonly release: Release }): boolean {
	return release !== TESTED && isLegacy(release);
}

export function installationOf(release: Release): string {
	return `${SANDBOX}/releases/${release}`;
}

/** Builds an earlier release if necessary. */
export async function treeOf(release: Release): Promise<string> {
	return release === 'current' ? CHECKOUT : resolve(dirname((await releaseCommand(release)).args[0]), '../../..');
}

export async function prepareSandbox(): Promise<void> {
	assert.equal(process.pid, 1, 'the drill is not isolated');
	process.umask(0o022);
	execFileSync('sh', ['-e', '-c', SETUP]);
	for (const release of [TESTED, PREVIOUS]) {
		execFileSync('sh', ['-e', '-c', INSTALL, 'install', await treeOf(release), installationOf(release)]);
	}
}
