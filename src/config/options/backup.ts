/** The options for backups and point-in-time recovery. config/backup-check.ts validates them. */
import { MILLISECONDS_PER_DAY, MILLISECONDS_PER_HOUR, MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import type { OptionSpec } from './spec.ts';

const YEAR_DAYS = 366;

export const BACKUP_OPTIONS = {
	'backup-target': {
		type: 'text',
		default: '',
		help: 'Where to store scheduled backups: an existing directory, or s3://BUCKET/FOLDER. Must be the same on every member. Empty disables backups.',
	},
	'backup-interval': {
		type: 'duration',
		min: MILLISECONDS_PER_SECOND,
		max: YEAR_DAYS * MILLISECONDS_PER_DAY,
		default: '1h',
		help: 'Interval between scheduled backups.',
	},
	'backup-keep': {
		type: 'integer',
		unit: 'backups',
		min: 1,
		max: 100_000,
		default: 24,
		help: 'Number of most recent backups to keep.',
	},
	'backup-keep-days': {
		type: 'integer',
		unit: 'days',
		min: 0,
		max: 100 * YEAR_DAYS,
		default: 14,
		help: 'Also keep the last backup of each day for this many days.',
	},
	'backup-restore-test': {
		type: 'duration',
		min: 0,
		max: YEAR_DAYS * MILLISECONDS_PER_DAY,
		default: '24h',
		help: 'Interval between test restores. Each test restore loads the backup that was just taken and compares its hash with the hash of the live store. 0 disables test restores, but every backup is still read back and verified.',
	},
	'backup-log-interval': {
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_HOUR,
		default: '0',
		help: 'Interval at which new Raft log entries are archived to --backup-target, for point-in-time recovery (PITR). Each write is archived within this time. 0 disables the log archive.',
	},
	'backup-log-keep': {
		type: 'duration',
		min: 60 * MILLISECONDS_PER_SECOND,
		max: YEAR_DAYS * MILLISECONDS_PER_DAY,
		default: '168h',
		help: 'Retention of the log archive: how far back point-in-time recovery can go.',
	},
	'backup-key-file': {
		type: 'text',
		default: '',
		help: 'File with age keys, as written by age-keygen. Backups are encrypted with the first key, and can be decrypted with any of them.',
	},
	'backup-s3-endpoint': {
		type: 'text',
		default: '',
		help: 'URL of the S3 service that hosts the bucket of --backup-target, such as https://s3.eu-central-1.amazonaws.com.',
	},
	'backup-s3-region': {
		type: 'text',
		default: '',
		help: 'Region of the bucket. Use us-east-1 for services without regions.',
	},
	'backup-s3-url-style': {
		type: 'choice',
		choices: ['path', 'virtual-host'],
		default: 'path',
		help: 'How requests address the bucket: in the path (HOST/BUCKET), or in the host name (BUCKET.HOST), which Alibaba OSS and Tencent COS require.',
	},
	'backup-s3-auth': {
		type: 'choice',
		choices: ['access-key', 'session-token', 'web-identity', 'pod-identity'],
		default: 'access-key',
		help: 'Source of the S3 credentials. access-key: a permanent key. session-token: a temporary key with its session token. web-identity: the role AWS_ROLE_ARN, assumed with the token in AWS_WEB_IDENTITY_TOKEN_FILE. pod-identity: the EKS Pod Identity agent at AWS_CONTAINER_CREDENTIALS_FULL_URI. No other source is tried.',
	},
	'backup-s3-credentials-file': {
		type: 'text',
		default: '',
		help: 'File with the lines aws_access_key_id = ID and aws_secret_access_key = KEY, and aws_session_token = TOKEN for a temporary key. If it has several sections, [default] is used. If unset, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN are used.',
	},
} as const satisfies Record<string, OptionSpec>;
