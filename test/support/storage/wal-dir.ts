/** Starts members that use --wal-dir, and checks that a refused start changes nothing. */

import assert from 'node:assert/strict';
import { EXIT_CODES, type FatalReason } from '../../../src/base/exit-codes.ts';
import { SILENT } from '../../../src/protocol/interfaces/logger.ts';
import { openDataDirectory } from '../../../src/storage/data-dir/data-directory.ts';
import { type Member, type MemberOptions, startMember } from '../members/member.ts';
import { Installations, LAST_RELEASE } from '../members/releases.ts';
import { NotReadyError } from '../processes/server-process.ts';
import { digestDirectory } from './directory-digest.ts';

export interface Directories {
	readonly dataDir: string;
	/** Empty to start without --wal-dir. */
	readonly walDir: string;
}

/** The member is named m, like the members of the samples. */
export function startWith({ dataDir, walDir }: Directories, options: MemberOptions = {}): Promise<Member> {
	return startMember({ name: 'm', ...options, dataDir, flags: { ...(walDir === '' ? {} : { 'wal-dir': walDir }), ...options.flags } });
}

/** Moves the WAL as a start would, without running the member. */
export async function moveWal({ dataDir, walDir }: Directories): Promise<void> {
	const directory = await openDataDirectory({ path: dataDir, name: 'm', takesOver: false, walDir });
	await directory.placeWal(SILENT);
	await directory.close();
}

export async function startLastRelease(directories: Directories): Promise<Member> {
	return startWith(directories, { wrap: (await Installations.of({ m: LAST_RELEASE })).wrap });
}

/** Returns the error of a start that fails, or null after `use` has run on the started member. */
export async function attemptStart(start: Promise<Member>, use: (member: Member) => Promise<unknown>): Promise<NotReadyError | null> {
	try {
		await use(await start);
		return null;
	} catch (error) {
		if (error instanceof NotReadyError) {
			return error;
		}
		throw error;
	}
}

export interface Refusal {
	readonly reason: FatalReason;
	readonly message: RegExp;
	readonly unchanged: readonly string[];
}

export async function assertRefused(directories: Directories, { reason, message, unchanged }: Refusal): Promise<void> {
	const before = unchanged.map(digestDirectory);
	const error = await attemptStart(startWith(directories), (member) => member.stop());
	assert.equal(error?.ended.code, EXIT_CODES[reason], error?.message ?? 'the member started');
	assert.match(error.message, message);
	assert.deepEqual(unchanged.map(digestDirectory), before);
}
