/**
 * Sends seeded random ranges over many keys, interleaved with writes, to quorate and Debian's etcd, and compares every response. REQUESTS sets the
 * number of requests (20,000 in npm run prove -- v3-ranges, half of them ranges), and SEED the seed.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { removeTempDirectory } from '../support/cleanup.ts';
import { flagsFromEnvironment } from '../support/members/flags-from-environment.ts';
import { startEtcd, startMember } from '../support/members/member.ts';
import { testSeed } from '../support/seed.ts';
import { findDifference } from './random-v3/compare.ts';
import { RangeRequestMaker } from './random-v3/range-requests.ts';

const REQUESTS = Number(process.env['REQUESTS'] ?? 120);
const SEED = testSeed(20_261_223);

test('clients: random ranges over many keys: every response matches etcd', async () => {
	const maker = new RangeRequestMaker(new SeededRandom(SEED));
	const requests = [...maker.fill(), ...Array.from({ length: REQUESTS }, () => maker.next())];
	const coverage = new Map<string, number>();
	const members = [await startMember({ flags: flagsFromEnvironment() ?? {} }), await startEtcd()] as const;
	try {
		const [quorate, etcd] = members;
		const difference = await findDifference({ quorate: quorate.clientUrl, etcd: etcd.clientUrl }, requests, coverage);
		assert.equal(difference, null, `seed ${SEED}, request ${difference?.at}: ${JSON.stringify(difference?.request)}`);
	} finally {
		for (const member of members) {
			member.client.close();
			await member.kill();
			removeTempDirectory(member.dataDir);
		}
	}
	const ranges = [...coverage].filter(([kind]) => kind.startsWith('range')).reduce((sum, [, count]) => sum + count, 0);
	console.log(`figure: ${ranges} random ranges over many keys, equal responses`);
});
