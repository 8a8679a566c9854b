/** Where backups go, how often, and how many stay: part of Config, so plain JSON. Secrets are in the files that it names. */

export interface BackupPlace {
	/** A directory, or s3://BUCKET/FOLDER. */
	readonly target: string;
	/** An identity of age. Empty: backups are not encrypted. */
	readonly keyFile: string;
	/** The three are of S3, and empty for a directory. */
	readonly s3Endpoint: string;
	readonly s3Region: string;
	/** Empty: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. */
	readonly s3CredentialsFile: string;
	/** Where a request names the bucket: HOST/BUCKET or BUCKET.HOST. */
	readonly s3UrlStyle: 'path' | 'virtual-host';
}

export interface BackupSettings extends BackupPlace {
	readonly intervalMs: number;
	/** The newest so many. */
	readonly keep: number;
	/** And the newest of each of so many days. */
	readonly keepDays: number;
	/** Between two test restores; 0: none. */
	readonly restoreTestMs: number;
	/** How long a write may be missing in the log that is kept beside the backups; 0: none is kept. */
	readonly logMs: number;
	/** How far back that log goes. */
	readonly logKeepMs: number;
}
