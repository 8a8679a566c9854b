/** The step that measures a failover. It uses the faults and the recorded load of the leadership cases, without their bounds. */
import { Driver } from '../../test/support/loads/driver.ts';
import { grouped } from '../harness/results.ts';
import { pauses } from '../leadership/evaluate.ts';
import { type Fault, failOver } from '../leadership/failover.ts';
import { Trial } from '../leadership/trial.ts';
import type { Step } from './case.ts';

const PUTS_PER_SECOND = 200;
/** A put that etcd has forwarded to a failed leader would wait for 7 s. This timeout is shorter, but outlasts an election. */
const TIMEOUT_SECONDS = 3;

export function leaderFails(fault: Fault): Step {
	return async ({ cluster, options }) => {
		// A load generator makes only one recording.
		const driver = new Driver(options.seed ?? 1, null);
		try {
			const trial = new Trial({ cluster, driver }, TIMEOUT_SECONDS);
			await trial.untilTuned();
			const failover = await failOver(trial, fault, (members) => [{ kind: 'put', members, rate: PUTS_PER_SECOND }]);
			const { operations } = await trial.finish();
			await Promise.all(cluster.members.map((each) => each.untilHealthy()));
			const [longestGap = Number.NaN] = pauses(operations, [failover]);
			const failed = operations.filter(({ error, sent }) => error !== '' && sent < failover.hi);
			const errors = Object.fromEntries(grouped(failed, ({ error }) => error).map(([error, group]) => [error, group.length]));
			return { figures: { longestGap }, errors };
		} finally {
			driver.close();
		}
	};
}
