/** Gives the files that root creates to the owner of their directory, so that one run as root does not lock out a member's usual user. */
import fs from 'node:fs';
import path from 'node:path';
import { orNull } from '../../base/reason.ts';

/** The bit of CAP_DAC_OVERRIDE in a set of capabilities (linux/capability.h). */
const CAP_DAC_OVERRIDE = 0b10n;

/** `descriptor` is that of the new `file`. A failure is ignored, because root may lack CAP_CHOWN. */
export function inheritOwner(file: string, descriptor: number, { ownedLike = path.dirname(file) } = {}): void {
	copyOwner(ownedLike, descriptor);
}

/** The same for a new directory. It does not follow a symlink, which the parent's owner could have put in its place. */
export function inheritDirectoryOwner(directory: string, { ownedLike = path.dirname(directory) } = {}): void {
	const descriptor = process.geteuid?.() === 0 ? orNull(() => fs.openSync(directory, fs.constants.O_DIRECTORY | fs.constants.O_NOFOLLOW)) : null;
	if (descriptor !== null) {
		copyOwner(ownedLike, descriptor);
		fs.closeSync(descriptor);
	}
}

/** Returns null if this process keeps what it creates. */
export function ownerToInherit(from: string): Pick<fs.Stats, 'uid' | 'gid'> | null {
	const owner = process.geteuid?.() === 0 ? orNull(() => fs.statSync(from)) : null;
	return owner !== null && owner.uid !== 0 && mayUseFilesOfOthers() ? owner : null;
}

function copyOwner(from: string, descriptor: number): void {
	const owner = ownerToInherit(from);
	if (owner !== null) {
		orNull(() => fs.fchownSync(descriptor, owner.uid, owner.gid));
	}
}

/** In a container, root can lack this capability, and would then lock itself out of what it gives away. Only Linux lists capabilities. */
function mayUseFilesOfOthers(): boolean {
	const status = orNull(() => fs.readFileSync('/proc/self/status', 'utf8'));
	const capabilities = /^CapEff:\s*([\da-f]+)$/m.exec(status ?? '')?.[1];
	return capabilities === undefined || (BigInt(`0x${capabilities}`) & CAP_DAC_OVERRIDE) !== 0n;
}
