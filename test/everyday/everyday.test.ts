/** Well-behaved stock clients get no error and no reconnection. Their times are printed as ratios to etcd's. See README.md. */
import { describe } from 'node:test';
import { testSeed } from '../support/seed.ts';
import { BULK_ANONYMOUS_CASES, BULK_BURST_CASES, BULK_HALF_GIB_CASES, BULK_ONE_GIB_CASES } from './bulk-cases.ts';
import { describeCases } from './cases.ts';
import { LARGE_ENTRY_CASES, SHARED_STORE_CASES, WAITING_CASES } from './fixed-cases.ts';
import { sampleCases } from './sampled-cases.ts';

const SAMPLE = sampleCases({ seed: testSeed(), count: Number(process.env['SAMPLES'] ?? 12) });
/** Each change of the setup costs a restart. */
const BY_SETUP = [...Map.groupBy([...SHARED_STORE_CASES, ...BULK_BURST_CASES, ...SAMPLE], ({ setup }) => setup).values()].flat();

// Each group has its own servers. The waiting cases load their data during the first cases of the second group, which have no ratios to disturb.
describe('everyday', { concurrency: 2 }, () => {
	describeCases('everyday: slow clients', WAITING_CASES);
	describeCases('everyday', [...LARGE_ENTRY_CASES, ...BY_SETUP]);
	describeCases('everyday: bulk clients', [...BULK_ANONYMOUS_CASES, ...BULK_HALF_GIB_CASES]);
	describeCases('everyday: bulk clients', BULK_ONE_GIB_CASES);
});
