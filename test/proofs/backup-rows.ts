/** The long tests of backups and restores. They are part of the table in ../prove-rows.ts. */

export const BACKUP_ROWS = {
	moments: {
		shows:
			'PITR: 12 recovery points between backups, with the archiving member killed repeatedly, are restored by revision and by time: hashes match',
		files: ['test/cluster/pitr*.test.ts'],
		environment: { ROUNDS: '12', WRITES: '500', INTERVAL: '5s' },
	},
	backups: {
		shows:
			'a backup every minute for an hour under load, with a member killed every five minutes and the target temporarily full or unreachable: every backup restores, and every gap of more than two intervals is reported; measures the p99 of puts during a backup',
		files: ['test/cluster/backup*.test.ts', 'test/unit/services/backups/*.test.ts'],
		environment: { INTERVAL_MS: '60000', PERIODS: '50', PERIODS_A_KILL: '5', SIZE_MIB: '4096' },
	},
	restores: {
		shows:
			'following docs/how-to/backups.md, three members with --placement own and over 32 MiB of data are restored from the latest backup and to a point in time, from S3 and from a directory, with and without encryption: hash, users, leases and tenants match; their mirror converges or stops with an error',
		files: ['test/clients/restore-pages.test.ts'],
		environment: {},
	},
	'wrong-clocks': {
		shows:
			'clocks of one member and of all, hours ahead and behind, then corrected: backups continue, none is wrongly deleted, `latest` and point-in-time restores are right',
		files: ['test/proofs/wrong-clocks.test.ts'],
		environment: {},
		inBothPlacements: true,
		programs: [{ program: 'faketime', arguments: ['+0 days', 'true'], package: 'faketime' }],
	},
} as const;
