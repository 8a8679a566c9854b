/** Takes CPU profiles of a member's threads while a job repeats. The member needs --enable-pprof. */
import { writeFileSync } from 'node:fs';
import type { Target } from './setups.ts';

const PROFILE_SECONDS = 5;

/** Profiles the first member of a cluster. The profile includes the untimed preparation of each run. */
export async function writeProfile(target: Target, options: { readonly thread: string; readonly path: string }, repeat: () => Promise<unknown>) {
	let isDone = false;
	const keepRepeating = async (): Promise<void> => {
		while (!isDone) {
			await repeat();
		}
	};
	const download = async (): Promise<void> => {
		const url = `${target.session.member.clientUrl}/debug/pprof/profile?thread=${options.thread}&seconds=${PROFILE_SECONDS}`;
		// A member without authentication ignores the credentials.
		const response = await fetch(url, { headers: { authorization: `Basic ${btoa('root:root')}` } });
		const text = await response.text();
		if (!response.ok) {
			throw new Error(`the profile of ${target.name} failed: ${text}`);
		}
		writeFileSync(options.path, text);
	};
	const repeating = keepRepeating();
	// The last run must have finished even if the download fails, or the next job would get its result.
	await Promise.race([download(), repeating]).finally(() => {
		isDone = true;
		return repeating;
	});
}
