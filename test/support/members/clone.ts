/** Copies a member's data directory, as a snapshot of its disk would. */
import { cpSync, lstatSync } from 'node:fs';
import type { Member } from './member.ts';

/** A running member is paused meanwhile, so that the copy is that of one point in time. */
export function copyDataDirectory(member: Member, destination: string): void {
	member.pause();
	try {
		cpSync(member.dataDir, destination, { recursive: true, filter: (path) => !lstatSync(path).isSocket() });
	} finally {
		member.resume();
	}
}
