/**
 * Some of the server's options, for a command that works beside a member: `import`, `backup`. The command's flags come first. Then comes the member's
 * configuration file or, without one, the environment, as for the member. Options that the command does not borrow are not checked. Pure.
 */
import type { Environment } from '../../base/arguments/variables.ts';
import { checkSettings } from '../check.ts';
import { configFilePath, type ReadFile, readConfigSettings } from '../load.ts';
import { OPTION_NAMES, type OptionName } from '../options.ts';
import { readEnvironment } from '../read-environment.ts';
import { readFlags } from '../read-flags.ts';
import { good, type Result, type Setting } from '../setting.ts';
import type { BackupPlace } from '../settings/backups.ts';
import { fitSettings } from './fit.ts';

export interface Sources {
	readonly environment: Environment;
	readonly readFile: ReadFile;
}

export interface Borrowed {
	/** The wanted options that are set, from whichever source. */
	readonly settings: readonly Setting[];
	/** All that the file or the environment sets. */
	readonly inherited: readonly Setting[];
}

export const BUCKET_OPTIONS = OPTION_NAMES.filter((name) => name.startsWith('backup-s3-'));
/** Where backups are, and what opens them. */
export const BACKUP_TARGET_OPTIONS: readonly OptionName[] = ['backup-target', 'backup-key-file', ...BUCKET_OPTIONS];

/** flags: may include config-file. */
export function borrowSettings(wanted: readonly OptionName[], flags: readonly Setting[], { environment, readFile }: Sources): Result<Borrowed> {
	const path = configFilePath(flags, environment);
	const read = path === '' ? good(readEnvironment(environment)) : readConfigSettings(path, readFile);
	if (!read.ok) {
		return read;
	}
	const inherited = read.value.own;
	// A directory on the command line replaces the member's bucket with all that belongs to it.
	const isDirectory = flags.some(({ name, text }) => name === 'backup-target' && !text.startsWith('s3:'));
	const kept = inherited.filter(({ name }) => !flags.some((flag) => flag.name === name) && !(isDirectory && BUCKET_OPTIONS.includes(name)));
	const { settings } = fitSettings([...kept, ...flags].filter(({ name }) => wanted.includes(name)));
	return good({ settings, inherited });
}

/** argv: flags of the server. Null: no target is set. */
export function loadBackupTarget(argv: readonly string[], sources: Sources): Result<BackupPlace | null> {
	const flags = readFlags(argv);
	const borrowed = flags.ok ? borrowSettings(BACKUP_TARGET_OPTIONS, flags.value.own, sources) : flags;
	const checked = borrowed.ok ? checkSettings(borrowed.value.settings) : borrowed;
	return checked.ok ? good(checked.value.config.backups) : checked;
}
