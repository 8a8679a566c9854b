/**
 * Sends seeded random changes to users and roles, and requests from ten users, to three quorate members and to Debian's etcd. Every authorization
 * decision and every response is compared, while members are killed and catch up by snapshot. A failing sequence is minimized on fresh systems before
 * it is reported.
 * REQUESTS sets the number of steps (20,000 in npm run prove -- v3-auth-random), SEED the seed, and KILL_EVERY the number of steps between kills.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { isFullForm } from '../support/full-form.ts';
import { testSeed } from '../support/seed.ts';
import { Comparison, type Difference } from './random-auth/comparison.ts';
import { type Step, StepMaker } from './random-auth/steps.ts';
import { withSubjects } from './random-auth/subjects.ts';
import { shrink } from './random-v3/shrink.ts';

const REQUESTS = Number(process.env['REQUESTS'] ?? 115);
const SEED = testSeed(20_261_124);
const KILL_EVERY = Number(process.env['KILL_EVERY'] ?? 110);
/** Number of steps that a killed member misses. It is several times the number of entries that the log retains. */
const DOWN_STEPS = isFullForm ? 300 : 60;
const MANY_KILLS = 4;
const SHRINK_TRIALS_MAX = Number(process.env['SHRINK_TRIALS'] ?? 40);

function compareOnFreshSystems(steps: readonly Step[]): Promise<Difference | null> {
	return withSubjects((subjects) => new Comparison(subjects).findDifference(steps));
}

async function explain(steps: readonly Step[], first: Difference): Promise<string> {
	const small = await shrink(steps.slice(0, first.at + 1), async (some) => (await compareOnFreshSystems(some)) !== null, SHRINK_TRIALS_MAX);
	const last = small.length > first.at ? first : ((await compareOnFreshSystems(small)) ?? first);
	const lines = small.map((step) => `  ${JSON.stringify(step)}`).join('\n');
	return `seed ${SEED}, step ${first.at}, minimized to ${small.length}:\n${lines}\nat ${JSON.stringify(last.step)}\nquorate: ${last.quorate}\netcd:    ${last.etcd}`;
}

test('clients: random v3 auth: every change and every authorization decision matches etcd, and all members end up equal', async () => {
	const maker = new StepMaker(new SeededRandom(SEED), { every: KILL_EVERY, down: DOWN_STEPS });
	const steps = Array.from({ length: REQUESTS }, () => maker.next());
	const outcome = await withSubjects(async (subjects) => {
		const comparison = new Comparison(subjects);
		const difference = await comparison.findDifference(steps);
		const unequal = difference === null ? await comparison.findFinalDifference() : null;
		return { difference, unequal, met: comparison.coverage, kills: subjects.kills, snapshots: subjects.snapshots };
	});
	if (outcome.difference !== null) {
		assert.fail(await explain(steps, outcome.difference));
	}
	assert.equal(outcome.unequal, null, `seed ${SEED}: the final states differ`);
	const { met: coverage, kills, snapshots } = outcome;
	const refused = [...coverage].filter(([kind]) => kind.includes('permission denied')).reduce((sum, [, count]) => sum + count, 0);
	assert.ok(coverage.size >= 30 && refused >= 20, `only ${coverage.size} kinds of responses occurred: ${[...coverage.keys()].join('; ')}`);
	// Whether a restarted member needs a snapshot depends on when checkpoints let the others compact their logs. Over many kills, most do.
	assert.ok(kills >= 1 && (kills < MANY_KILLS || snapshots >= kills / 2), `${kills} kills, and ${snapshots} snapshots were installed`);
	console.log(
		`figure: ${REQUESTS} steps, ${coverage.size} kinds of equal responses, ${refused} permissions denied; ${kills} kills, ${snapshots} snapshots`,
	);
});
