/** The bystander is a light client with its own connection, which runs beside every case. client/bystander.go has its requests. */
import type { Dataset, Load, Result } from './clients.ts';

/** The 5 MB that the bystander lists. */
export const BYSTANDER_DATA: Dataset = { prefix: 'bystander', keys: 500, valueBytes: 10_000 };
export const BYSTANDER: Load = { operation: 'bystander', data: BYSTANDER_DATA, deadlineSeconds: 5 };

/** Returns the number of calls of each kind, and their worst latency. A case that restarts its members has several results. */
export function describeBystander(results: readonly Result[]): string {
	const byKind = Map.groupBy(
		results.flatMap(({ activities }) => Object.entries(activities)),
		([kind]) => kind,
	);
	const parts = [...byKind].map(([kind, entries]) => {
		const calls = entries.reduce((total, [, activity]) => total + activity.calls, 0);
		const secondsMax = Math.max(...entries.map(([, activity]) => activity.secondsMax));
		return `${calls} × ${kind} ≤ ${secondsMax.toFixed(2)} s`;
	});
	return parts.join(', ') || 'no result';
}

/** True if the bystander never reconnected, and each kind of call that failed also failed in the reference. */
export function isNoWorse(results: readonly Result[], reference: readonly Result[]): boolean {
	return results.every(({ reconnections }) => reconnections === 0) && failedKinds(results).isSubsetOf(failedKinds(reference));
}

/** Each error message starts with its kind of call. */
function failedKinds(results: readonly Result[]): ReadonlySet<string> {
	return new Set(results.flatMap(({ errors }) => Object.keys(errors)).map((message) => message.slice(0, message.indexOf(':'))));
}
