/** Two operators run the same command at the same time. Each command picks its own member among the endpoints. */
import { delay } from '../../support/eventually.ts';
import { BLOCKED_MS } from '../operator.ts';

export const accident = {
	async mishandle(_drill, start) {
		const attempts = [start(), start()];
		const exits = await Promise.all(attempts.map(({ ended }) => Promise.race([ended, delay(BLOCKED_MS)])));
		// An attempt that is still running comes first, and then one that has succeeded.
		return attempts[exits.indexOf(undefined)] ?? attempts[exits.indexOf(0)] ?? attempts[0];
	},
};
