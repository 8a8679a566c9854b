/** The operator runs a command again, and goes by the second result unless only the first run succeeded. */
import { delay } from '../../support/eventually.ts';
import { BLOCKED_MS } from '../operator.ts';

export const accident = {
	async mishandle(_drill, start) {
		const first = start();
		const exit = await Promise.race([first.ended, delay(BLOCKED_MS)]);
		if (exit === undefined) {
			return first;
		}
		const second = start();
		return exit === 0 && (await Promise.race([second.ended, delay(BLOCKED_MS)])) > 0 ? first : second;
	},
};
