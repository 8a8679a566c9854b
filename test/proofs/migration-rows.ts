/** The long tests of `quorate migrate`. They are part of the table in ../prove-rows.ts. */
import { GO } from '../setup.ts';

const ETCD_VERSIONS = '3.4.34,3.5.37,3.6.18,3.7.4';

export const MIGRATION_ROWS = {
	migration: {
		shows:
			'etcd 3.4 to 3.7 are migrated with TLS and auth, step by step and under load on both sides: one linearizable history, and no failed request',
		files: ['test/cluster/migration.test.ts', 'test/cluster/migration-load.test.ts'],
		environment: { ETCD_VERSIONS, REQUESTS: '2000', MEGABYTES: '18' },
		inBothPlacements: true,
		programs: [GO],
	},
	'migration-faults': {
		shows:
			'kills and partitions in each phase of a migration never leave two writable stores; differences, compactions and restores of etcd are handled',
		files: [
			'test/proofs/migration-faults.test.ts',
			'test/proofs/migration-catch-up.test.ts',
			'test/cluster/migration-recovery.test.ts',
			'test/cluster/migration-operations.test.ts',
		],
		environment: { ETCD_VERSIONS },
		inBothPlacements: true,
		programs: [GO],
	},
	'migration-sources': {
		shows:
			'etcd clusters with a past (restores, upgrades, replaced members, the flags of k3s) are migrated through a mass deletion and a mass lease expiry',
		files: ['test/proofs/migration-sources.test.ts'],
		environment: {},
		inBothPlacements: true,
		programs: [GO],
	},
	'migration-simulation': {
		shows: 'simulated migrations with each fault at each call, and with random faults, never have two writable stores, and always end',
		files: ['test/unit/services/migration/simulation.test.ts'],
		environment: { SEEDS: '250' },
	},
	'migration-kubernetes': {
		shows: 'the Kubernetes API server and controller manager move from etcd 3.4 to 3.7 by the how-to page, without a relist at the cutover, and back',
		files: ['test/proofs/migration-kubernetes.test.ts'],
		environment: { ETCD_VERSIONS },
		programs: [GO],
	},
	'migration-speed': {
		shows: 'measures the pause of writes at a cutover with 10 MB and 1 GB, and the lag and the write latency of an etcd that is followed',
		files: ['test/proofs/migration-speed.test.ts', 'test/proofs/migration-following.test.ts'],
		environment: { ETCD_VERSIONS },
		inBothPlacements: true,
		programs: [GO],
	},
} as const;
