/** The operator runs a command again, and goes by the second result unless only the first run succeeded. */
import { delay } from '../../support/eventually.ts';

/** A command that takes longer is waiting for the operator, or for the end of a fault. */
const WAITING_MS = 10_000;

export const accident = {
	async mishandle(_drill, start) {
		const first = start();
		const exit = await Promise.race([first.ended, delay(WAITING_MS)]);
		if (exit === undefined) {
			return first;
		}
		const second = start();
		return exit === 0 && (await Promise.race([second.ended, delay(WAITING_MS)])) > 0 ? first : second;
	},
};
