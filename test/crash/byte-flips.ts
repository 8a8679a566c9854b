/**
 * Flips one bit in a member's files and classifies the outcome. A pristine data directory from a clean shutdown is kept aside. Each flip is made in a
 * copy of it, on which a member is then started, read completely, written to, stopped and started again.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, openSync, readdirSync, readFileSync, readSync, rmSync, statSync, writeSync } from 'node:fs';
import path from 'node:path';
import type { Index } from '../../src/base/brand.ts';
import { EXIT_CODES } from '../../src/base/exit-codes.ts';
import type { SeededRandom } from '../../src/base/random.ts';
import { openWal } from '../../src/storage/wal/files/open-wal.ts';
import { type Member, startMember } from '../support/members/member.ts';
import { type Ended, NotReadyError } from '../support/processes/server-process.ts';

export interface Flip {
	readonly file: string;
	readonly at: number;
	readonly bit: number;
}

/**
 * `refused`: the start failed with a log line and an exit code. `crashed`: LMDB ended the process with a signal, and the next start was refused.
 * `harmless`: all checks passed.
 */
export type Outcome = 'refused' | 'crashed' | 'harmless' | `wrong: ${string}`;

export interface Pristine {
	readonly member: Member;
	/** The pristine copy of the data directory. */
	readonly directory: string;
	/** A digest of all keys and values, and the hash of the keyspace's history. */
	readonly contents: string;
	/** A digest of the log's contents. */
	readonly log: string;
}

const REFUSALS: readonly (number | null)[] = [EXIT_CODES.log_damaged, EXIT_CODES.store_damaged, EXIT_CODES.log_lost, EXIT_CODES.data_dir_unusable];
const PUTS = 1_500;
/** Large enough that the first WAL segment fills up and is migrated. */
const VALUE_BYTES = 8_000;
const BLOCK = 64;

/** Creates a member with data in every tree, in its WAL and in the log's LMDB file, and shuts it down cleanly. */
export async function makePristine(directory: string): Promise<Pristine> {
	const member = await startMember({ flags: { 'value-compression': 'off' } });
	const { client } = member;
	for (let i = 0; i < PUTS; i += 10) {
		const size = i % 3 === 0 ? VALUE_BYTES : 40;
		await Promise.all(
			Array.from({ length: 10 }, (_, j) => client.put(`key/${(i + j) % 700}`, `${i + j}`.padEnd(size + VALUE_BYTES * ((i / 10) % 2), '.'))),
		);
	}
	await client.put('k'.repeat(3_000), 'a long key');
	await client.delete('key/1', { rangeEnd: 'key/2' });
	await client.compact(600);
	const contents = await readContents(member);
	await member.stop();
	copyDirectory(member.dataDir, directory);
	// Opening the log modifies its files, so the digest is computed on another copy.
	const aside = `${directory}-log`;
	copyDirectory(directory, aside);
	const log = digestLog(aside);
	rmSync(aside, { recursive: true });
	return { member, directory, contents, log };
}

/** Chooses a position in the file. Half of the time, the choice is limited to blocks that are not all zeros. */
export function chooseFlip(directory: string, file: string, random: SeededRandom): Flip {
	const bit = random.below(8);
	if (random.below(2) === 0) {
		const bytes = readFileSync(path.join(directory, file));
		const zero = Buffer.alloc(BLOCK);
		const blocks: number[] = [];
		for (let at = 0; at < bytes.length; at += BLOCK) {
			if (!bytes.subarray(at, at + BLOCK).equals(zero.subarray(0, Math.min(BLOCK, bytes.length - at)))) {
				blocks.push(at);
			}
		}
		const block = blocks[random.below(blocks.length)] ?? 0;
		return { file, at: Math.min(bytes.length - 1, block + random.below(BLOCK)), bit };
	}
	return { file, at: random.below(statSync(path.join(directory, file)).size), bit };
}

/** Returns the relative paths of all non-empty files. */
export function filesOf(directory: string): string[] {
	const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
	return names.filter((name) => {
		const found = statSync(path.join(directory, name));
		return found.isFile() && found.size > 0;
	});
}

export async function tryFlip(pristine: Pristine, flip: Flip): Promise<Outcome> {
	const { member, directory } = pristine;
	rmSync(member.dataDir, { recursive: true, force: true });
	copyDirectory(directory, member.dataDir);
	flipByte(path.join(member.dataDir, flip.file), flip);
	try {
		return await classify(pristine);
	} catch (error) {
		return `wrong: ${String(error)}\n${member.tail(12)}`;
	} finally {
		if (member.isRunning) {
			await member.kill();
		}
	}
}

async function classify(pristine: Pristine): Promise<Outcome> {
	const { member } = pristine;
	const ended = await tryStart(member);
	if (ended === null) {
		return classifyRunning(pristine);
	}
	if (ended.signal === null) {
		return classifyRefusal(member, ended, 'refused');
	}
	const next = await tryStart(member);
	return next === null ? `wrong: the member was killed by ${ended.signal}, but the next start succeeded` : classifyRefusal(member, next, 'crashed');
}

function classifyRefusal(member: Member, { code }: Ended, outcome: Outcome): Outcome {
	const logTail = member.tail(3);
	if (!REFUSALS.includes(code)) {
		return `wrong: the member exited with code ${code}: ${logTail}`;
	}
	const hasRemedy = code === EXIT_CODES.data_dir_unusable || logTail.includes('rebuild this member from its peers');
	return hasRemedy ? outcome : `wrong: the error does not explain how to rebuild the member: ${logTail}`;
}

/** A member that starts must have all data, accept new writes, and still have those after a restart. */
async function classifyRunning({ member, contents, log, directory }: Pristine): Promise<Outcome> {
	const found = await readContents(member);
	if (found !== contents) {
		return `wrong: the member holds ${found}, expected ${contents}`;
	}
	await Promise.all(Array.from({ length: 60 }, (_, i) => member.client.put(`key/${(i * 17) % 700}`, `again ${i}`.padEnd(VALUE_BYTES / 4, '.'))));
	const later = await readContents(member);
	const { code } = await member.stop();
	if (code !== 0) {
		return `wrong: the member stopped with code ${code}: ${member.tail(3)}`;
	}
	if (digestLog(member.dataDir, lastIndexOf(directory)) !== log) {
		return 'wrong: the log contents differ';
	}
	if ((await tryStart(member)) !== null) {
		return `wrong: the first start succeeded, but the second failed: ${member.tail(3)}`;
	}
	const latest = await readContents(member);
	return latest === later ? 'harmless' : `wrong: after a restart the member holds ${latest}, expected ${later}`;
}

/** Starts the member. Returns null if it is running, and otherwise how it exited. */
async function tryStart(member: Member): Promise<Ended | null> {
	try {
		await member.start();
		return null;
	} catch (error) {
		if (error instanceof NotReadyError) {
			return error.ended;
		}
		throw error;
	}
}

async function readContents({ client }: Member): Promise<string> {
	const { kvs, revision } = await client.range('\0', { rangeEnd: '\0', deadlineMs: 30_000 });
	const { hash, compactRevision } = await client.hashKv(0, 30_000);
	const digest = createHash('sha1');
	for (const { key, value, createRevision, modRevision, version } of kvs) {
		digest.update(JSON.stringify([key, value, createRevision, modRevision, version]));
	}
	return `${kvs.length} keys at ${revision}, compacted at ${compactRevision}: ${digest.digest('hex')}, hash ${hash}`;
}

const lastIndexes = new Map<string, number>();

/** Returns the last index of the pristine log, which digestLog() has recorded. */
function lastIndexOf(directory: string): number {
	return lastIndexes.get(directory) ?? 0;
}

/** Returns a digest of the log up to the entry `last`, or of the whole log. */
function digestLog(directory: string, last?: number): string {
	const log = openWal(directory, 1);
	const contents = log.contents();
	const end = last ?? contents.last;
	lastIndexes.set(directory.replace(/-log$/, ''), end);
	const { terms, kinds, payloads } = log.read((contents.before.index + 1) as Index, (end + 1) as Index, Number.MAX_SAFE_INTEGER);
	const hash = createHash('sha1').update(JSON.stringify([contents.before, end, terms, kinds]));
	for (const payload of payloads) {
		hash.update(`${payload.length} `).update(payload);
	}
	log.close();
	return hash.digest('hex');
}

function flipByte(file: string, { at, bit }: Flip): void {
	const descriptor = openSync(file, 'r+');
	const byte = Buffer.alloc(1);
	readSync(descriptor, byte, 0, 1, at);
	byte.writeUInt8(byte.readUInt8() ^ (1 << bit));
	writeSync(descriptor, byte, 0, 1, at);
	closeSync(descriptor);
}

/** Makes a sparse copy, because WAL segments are mostly zeros. */
function copyDirectory(from: string, to: string): void {
	const { status, stderr } = spawnSync('cp', ['-a', '--sparse=always', from, to], { encoding: 'utf8' });
	if (status !== 0) {
		throw new Error(stderr);
	}
}
