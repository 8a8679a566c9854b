/** The flags that locate a backup target (the directory or S3 bucket that stores the backups). They have the same names as the server's flags. */
import type { Flag } from '../../../base/arguments/flag.ts';

export const TARGET_FLAGS: readonly Flag[] = [
	{ name: 'backup-key-file', type: 'string', help: 'age key file for decrypting the backups' },
	{ name: 'backup-s3-auth', type: 'string', help: 'source of the S3 credentials: access-key, session-token, web-identity or pod-identity' },
	{ name: 'backup-s3-credentials-file', type: 'string', help: 'S3 credentials file, as on the members' },
	{ name: 'backup-s3-endpoint', type: 'string', help: 'S3 endpoint URL, as on the members' },
	{ name: 'backup-s3-region', type: 'string', help: 'S3 region, as on the members' },
	{ name: 'backup-s3-url-style', type: 'string', help: 'S3 URL style, as on the members' },
	{ name: 'backup-target', type: 'string', help: 'directory or s3://BUCKET/FOLDER to read directly instead of through a member' },
	{ name: 'config-file', type: 'string', help: 'member configuration file to read the --backup-* options from' },
];
