/** The long test of a migration's cutover, and of what follows it. It is part of the table in ../prove-rows.ts. */
import { GO } from '../setup.ts';

export const CUTOVER_ROWS = {
	'migration-cutover': {
		shows: 'a cutover needs consent if etcd cannot be checked or loses its authorization; no lease ends early when etcd is then stopped or cut off',
		files: ['test/cluster/migration-cutover.test.ts'],
		environment: { ETCD_VERSIONS: '3.4.34,3.5.21,3.5.37,3.7.4' },
		inBothPlacements: true,
		programs: [GO],
	},
} as const;
