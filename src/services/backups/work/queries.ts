/** The jobs of the backup process that query a target: find the newest backup, list, get, send and verify. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { readConfigFile } from '../../../config/file-on-disk.ts';
import type { BackupTargetSettings } from '../../../config/settings/backups.ts';
import { loadBackupTarget } from '../../../config/sources/borrowed.ts';
import { ensureDirectory } from '../../../storage/fs/durable-files.ts';
import { futureWarning, isInFuture } from '../clock.ts';
import { checkHistory } from '../restores/history.ts';
import { byState, lastRestoreAt } from '../restores/lineage.ts';
import { readRestores } from '../restores/records.ts';
import type { ChosenBackup, FindNewestJob, GetJob, JobResults, ListJob, SendJob, TargetSource, VerifyJob } from '../run.ts';
import { unencryptedName } from '../targets/encryption.ts';
import { TargetError } from '../targets/error.ts';
import { openTarget } from '../targets/open.ts';
import { folderOf, readName, SNAPSHOTS } from './backup-name.ts';
import { fetchBackup } from './fetch.ts';
import { type ListedBackup, lastDatedOf, readBackups } from './listing.ts';
import { checkFreeSpace, verify } from './make.ts';
import { NO_PAUSE } from './throttle.ts';

const LATEST = 'latest';

/** Ignores backups made before the last restore, so that the schedule backs up a restored cluster immediately. */
export async function findNewest(job: FindNewestJob): Promise<JobResults['newest']> {
	const { settings, clusterId } = job;
	// A leader that lacks the key file can still order backups from the other members.
	const { raw } = await openTarget({ ...settings, keyFile: '' });
	const restores = await readRestores(raw, clusterId);
	const all = await readBackups(raw, folderOf(clusterId), restores);
	const backups = all.map(withoutSuffix);
	if (await checkHistory(raw, job, { restores, backups })) {
		return null;
	}
	const newest = backups.findLast(
		({ restoredAt, isEncrypted }) => restoredAt === lastRestoreAt(restores) && isEncrypted === (settings.keyFile !== ''),
	);
	return newest === undefined ? null : { ...newest, lastDated: lastDatedOf(all) };
}

/** Lists all backups at the target, including those of other clusters. Encrypted backups are listed even if no key is configured. */
export async function listBackups({ where }: ListJob): Promise<JobResults['list']> {
	const { raw } = await openTarget({ ...settingsOf(where), keyFile: '' });
	return { place: raw.location, backups: await readBackups(raw, SNAPSHOTS, await readRestores(raw)) };
}

export async function getBackup({ where, name, file }: GetJob): Promise<ChosenBackup> {
	const { target, found } = await choose(where, name);
	await fetchBackup(target.get(found.name), file, { isKept: true });
	return found;
}

export async function sendBackup({ where, name }: SendJob, to: Writable): Promise<ListedBackup> {
	const { target, found } = await choose(where, name);
	await pipeline(target.get(found.name), to, { end: false });
	// Wait until all queued bytes are written. The pipeline can resolve before that, and the process is killed as soon as this function returns.
	await new Promise<void>((resolve, reject) => to.write('', (error) => (error ? reject(error) : resolve())));
	return found;
}

export async function verifyBackup({ where, name, folder, restores }: VerifyJob): Promise<ChosenBackup> {
	const { target, found } = await choose(where, name);
	const expected = readName(found.name);
	if (expected === null) {
		throw new TargetError('missing', `${found.name} is not a full backup`);
	}
	const work = join(folder, `quorate-verify-${process.pid}`);
	ensureDirectory(work);
	try {
		checkFreeSpace(work, found.bytes, restores);
		await verify(target.get(found.name), { folder: work, expected, restores, pause: NO_PAUSE });
	} finally {
		await rm(work, { recursive: true, force: true });
	}
	return found;
}

async function choose(where: TargetSource, wanted: string) {
	const settings = settingsOf(where);
	const { target, raw } = await openTarget(settings);
	const backups = (await readBackups(raw, SNAPSHOTS, await readRestores(raw))).map(withoutSuffix);
	const hasKey = settings.keyFile !== '';
	const choice = { location: target.location, backups, readable: backups.filter(({ isEncrypted }) => isEncrypted === hasKey) };
	const found = wanted === LATEST ? selectLatest(choice) : selectByName(wanted, choice);
	if (found !== null) {
		return { target, found };
	}
	const hint = !hasKey && backups.some(({ isEncrypted }) => isEncrypted) ? '; encrypted backups were skipped: set --backup-key-file' : '';
	const what = wanted === LATEST ? 'no backups found' : `no backup has ${JSON.stringify(wanted)} in its name`;
	throw new TargetError('missing', `${what} in ${target.location}${hint}`);
}

interface Choice {
	readonly location: string;
	/** Oldest first. */
	readonly backups: readonly ListedBackup[];
	/** The encrypted backups if a key is configured, and otherwise the unencrypted ones. */
	readonly readable: readonly ListedBackup[];
}

/** Returns null if there is no readable backup. Throws if the choice is ambiguous, or if the newest backup is not readable. */
function selectLatest({ location, backups, readable }: Choice): ChosenBackup | null {
	const last = readable.at(-1);
	if (last === undefined) {
		return null;
	}
	const clusters = new Set(readable.map(({ clusterId }) => clusterId));
	if (clusters.size > 1) {
		const several = `${location} has backups of ${clusters.size} clusters (${[...clusters].join(', ')})`;
		throw new TargetError('missing', `${several}: specify a backup by name${successorHint(readable)}`);
	}
	const current = backups.filter(({ clusterId, isAbandoned }) => clusterId === last.clusterId && !isAbandoned);
	const newest = current.at(-1);
	if (newest === undefined) {
		const all = `all backups in ${location} belong to a history that was abandoned by a restore`;
		throw new TargetError('missing', `${all}: to use one anyway, specify its name, such as ${last.name}`);
	}
	if (!readable.includes(newest)) {
		const remedy = newest.isEncrypted ? 'is encrypted: set --backup-key-file' : 'is not encrypted: omit --backup-key-file';
		throw new TargetError('missing', `the newest backup, ${newest.name}, ${remedy}, or specify an older backup by name`);
	}
	const rival = lastDatedOf(current.filter(({ restoredAt, at }) => restoredAt === newest.restoredAt && at > newest.at));
	const cause = 'Either a clock was wrong, or the cluster was restored and did not record it. In the second case, specify a backup by name';
	const conflict = rival === null ? [] : [`${newest.name} has the highest revision, but ${rival.name} has a later date. ${cause}`];
	return { ...newest, warnings: [...(isInFuture(newest.at, Date.now()) ? [futureWarning(newest.name)] : []), ...conflict] };
}

/** Names the newest backup of the cluster that was restored last. It is only a hint, because a rehearsal leaves the same record as a real restore. */
function successorHint(backups: readonly ListedBackup[]): string {
	const last = backups.toSorted(byState).at(-1);
	if (last === undefined || last.restoredAt === 0) {
		return '';
	}
	const restored = `Cluster ${last.clusterId} was restored at ${new Date(last.restoredAt).toISOString()}, and its newest backup is ${last.name}`;
	return `. ${restored}. To use latest again, move the folders of retired clusters and rehearsals out of ${SNAPSHOTS}/`;
}

/** Returns null if no backup matches. Throws if several do. */
function selectByName(wanted: string, { readable }: Choice): ChosenBackup | null {
	const pattern = unencryptedName(wanted);
	const found = readable.filter(({ name }) => name.includes(pattern));
	const exact = found.find(({ name }) => name === pattern);
	if (exact === undefined && found.length > 1) {
		throw new TargetError(
			'missing',
			`${JSON.stringify(wanted)} matches ${found.length} backups, such as ${found[0]?.name}: specify more of the name`,
		);
	}
	return exact ?? found[0] ?? null;
}

/** The encryption layer takes names without the .age suffix. */
function withoutSuffix(backup: ListedBackup): ListedBackup {
	return { ...backup, name: unencryptedName(backup.name) };
}

/** Parses the arguments in the same way as a member, so that --config-file accepts a member's configuration file. */
function settingsOf(where: TargetSource): BackupTargetSettings {
	if ('settings' in where) {
		return where.settings;
	}
	const loaded = loadBackupTarget(where.words, { environment: process.env, readFile: readConfigFile });
	if (!loaded.ok) {
		throw new TargetError('settings', loaded.problem.line);
	}
	if (loaded.value === null) {
		throw new TargetError('nowhere', "no backup target is configured: pass --backup-target, or a member's --config-file");
	}
	return loaded.value;
}
