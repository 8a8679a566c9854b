/** Translates the command lines of the commands that are now part of `latency`, `leadership` and `load`. */
import { ALL_RATES, selectsRates } from './latency/options.ts';

export const OLD_NAMES = 'The older names rates, leader-latency, jobs, targets and million-keys still work.';

export function withCurrentName(commandLine: readonly string[]): readonly string[] {
	const [name, ...args] = commandLine;
	if (name === 'jobs' || name === 'targets' || name === 'million-keys') {
		return ['load', name, ...args];
	}
	if (name === 'leader-latency' && (args.length === 0 || args.includes('--overview'))) {
		return ['latency', ...args];
	}
	if (name === 'leader-latency' && args.some((arg) => /^--cases(=|$)/.test(arg))) {
		return ['leadership', ...args];
	}
	if (name === 'leader-latency' || name === 'rates') {
		return ['latency', ...(selectsRates(args) ? [] : [`--rates=${ALL_RATES}`]), ...args];
	}
	return commandLine;
}
