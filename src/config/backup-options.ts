/** The part of the option table (options.ts) about backups. The rules between them are in backup-check.ts. */
import type { OptionSpec } from './option-spec.ts';

const SECOND_MILLISECONDS = 1_000;
const DAY_MILLISECONDS = 24 * 3_600 * SECOND_MILLISECONDS;
const YEAR_DAYS = 366;

export const BACKUP_OPTIONS = {
	'backup-target': {
		group: 'quorate',
		type: 'text',
		default: '',
		help: 'Where the cluster keeps backups of itself: a directory that is there, or s3://BUCKET/FOLDER. Must be the same on every member. Empty: there are none.',
	},
	'backup-interval': {
		group: 'quorate',
		type: 'duration',
		min: SECOND_MILLISECONDS,
		max: YEAR_DAYS * DAY_MILLISECONDS,
		default: '1h',
		help: 'Time between two backups.',
	},
	'backup-keep': {
		group: 'quorate',
		type: 'integer',
		unit: 'backups',
		min: 1,
		max: 100_000,
		default: 24,
		help: 'How many of the newest backups to keep.',
	},
	'backup-keep-days': {
		group: 'quorate',
		type: 'integer',
		unit: 'days',
		min: 0,
		max: 100 * YEAR_DAYS,
		default: 14,
		help: 'Keep the last backup of each of this many days too.',
	},
	'backup-restore-test': {
		group: 'quorate',
		type: 'duration',
		min: 0,
		max: YEAR_DAYS * DAY_MILLISECONDS,
		default: '24h',
		help: 'Time between two backups that are also restored, for a test, and compared with the store. Every backup is read back and opened. 0 restores none.',
	},
	'backup-log-interval': {
		group: 'quorate',
		type: 'duration',
		min: 0,
		max: 3_600 * SECOND_MILLISECONDS,
		default: '0',
		help: 'Keep the log beside the backups too, so that a restore can go to any moment. What was written is there within this time. 0 keeps no log.',
	},
	'backup-log-keep': {
		group: 'quorate',
		type: 'duration',
		min: 60 * SECOND_MILLISECONDS,
		max: YEAR_DAYS * DAY_MILLISECONDS,
		default: '168h',
		help: 'How far back there are such moments.',
	},
	'backup-key-file': {
		group: 'quorate',
		type: 'text',
		default: '',
		help: 'File with a key of age (age-keygen). Backups are encrypted with the first key in it, and opened with any.',
	},
	'backup-s3-endpoint': {
		group: 'quorate',
		type: 'text',
		default: '',
		help: 'URL of the service that has the bucket of --backup-target, such as https://s3.eu-central-1.amazonaws.com.',
	},
	'backup-s3-region': {
		group: 'quorate',
		type: 'text',
		default: '',
		help: 'Region of the bucket. Services without regions take us-east-1.',
	},
	'backup-s3-url-style': {
		group: 'quorate',
		type: 'choice',
		choices: ['path', 'virtual-host'],
		default: 'path',
		help: 'Where requests name the bucket: in the path (HOST/BUCKET) or in the host name (BUCKET.HOST), as Alibaba OSS and Tencent COS require.',
	},
	'backup-s3-credentials-file': {
		group: 'quorate',
		type: 'text',
		default: '',
		help: 'File with the lines aws_access_key_id = ID and aws_secret_access_key = KEY; of several sections [default] counts. Without it AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY count.',
	},
} as const satisfies Record<string, OptionSpec>;
