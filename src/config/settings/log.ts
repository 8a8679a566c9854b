/** Log outputs, format and rotation. These settings are part of Config and must be plain JSON. */

export interface RotationSettings {
	readonly megabytesMax: number;
	/** Limits on the age and the number of rotated files. 0 means no limit. */
	readonly daysMax: number;
	readonly backupsMax: number;
	readonly isLocalTime: boolean;
	readonly compresses: boolean;
}

export interface LogSettings {
	/** `terminal` is not a value of --log-format. It is the default on a terminal. */
	readonly format: 'json' | 'console' | 'terminal';
	readonly standardError: boolean;
	readonly standardOutput: boolean;
	/** Paths, without duplicates. */
	readonly files: readonly string[];
	/** Null if rotation is disabled. If it is enabled, `files` has exactly one entry. */
	readonly rotation: RotationSettings | null;
}

export const TO_STANDARD_ERROR: LogSettings = { format: 'json', standardError: true, standardOutput: false, files: [], rotation: null };
