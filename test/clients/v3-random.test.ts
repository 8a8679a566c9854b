/**
 * Sends seeded random v3 requests to quorate and Debian's etcd, and compares every response. A failing sequence is minimized on fresh servers before
 * it is reported. REQUESTS sets the number of requests (20,000 in npm run prove -- v3-random), and SEED the seed.
 */
// Placement: own
// Needs: etcd
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { removeTempDirectory } from '../support/cleanup.ts';
import { type Member, startEtcd, startMember } from '../support/members/member.ts';
import { testSeed } from '../support/seed.ts';
import { configurations } from './configurations.ts';
import { type Difference, findDifference } from './random-v3/compare.ts';
import { type Request, RequestMaker } from './random-v3/requests.ts';
import { shrink } from './random-v3/shrink.ts';

const REQUESTS = Number(process.env['REQUESTS'] ?? 250);
const SEED = testSeed(20_261_123);
const SHRINK_TRIALS_MAX = Number(process.env['SHRINK_TRIALS'] ?? 60);

type Flags = Readonly<Record<string, string>>;

async function compareOnFreshPair(flags: Flags, requests: readonly Request[], coverage: Map<string, number>): Promise<Difference | null> {
	const members: Member[] = [];
	try {
		members.push(await startMember({ flags }), await startEtcd());
		const [quorate, etcd] = members as [Member, Member];
		return await findDifference({ quorate: quorate.clientUrl, etcd: etcd.clientUrl }, requests, coverage);
	} finally {
		for (const member of members) {
			member.client.close();
			await member.kill();
			removeTempDirectory(member.dataDir);
		}
	}
}

async function explain(flags: Flags, requests: readonly Request[], first: Difference): Promise<string> {
	const failing = requests.slice(0, first.at + 1);
	const small = await shrink(failing, async (some) => (await compareOnFreshPair(flags, some, new Map())) !== null, SHRINK_TRIALS_MAX);
	const last = (await compareOnFreshPair(flags, small, new Map())) ?? first;
	const lines = small.map((request) => `  ${JSON.stringify(request)}`).join('\n');
	return `seed ${SEED}, request ${first.at}, minimized to ${small.length}:\n${lines}\nat ${JSON.stringify(last.request)}\nquorate: ${last.quorate}\netcd:    ${last.etcd}`;
}

describe('clients: random v3 requests', () => {
	for (const { title, flags } of configurations()) {
		test(`clients: random v3 requests (${title}): every response matches etcd`, async () => {
			const maker = new RequestMaker(new SeededRandom(SEED));
			const requests = Array.from({ length: REQUESTS }, () => maker.next());
			const coverage = new Map<string, number>();
			const difference = await compareOnFreshPair(flags, requests, coverage);
			if (difference !== null) {
				assert.fail(await explain(flags, requests, difference));
			}
			assert.ok(coverage.size >= 15, `only ${coverage.size} kinds of responses occurred: ${[...coverage.keys()].join('; ')}`);
			console.log(`figure: ${REQUESTS} random requests (${title}), equal responses of ${coverage.size} kinds`);
		});
	}
});
