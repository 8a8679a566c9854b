/** The values of --tuning, which selects a preset heartbeat interval and election timeout. With `auto`, the cluster chooses both at runtime. */

export const TUNINGS = ['off', 'lan', 'wan', 'cloud', 'auto'] as const;
export type Tuning = (typeof TUNINGS)[number];

/** The default of --tuning is `auto`, or `off` if one of these is set. */
export const TIMEOUT_OPTIONS = ['heartbeat-interval', 'election-timeout'] as const;

export interface ProfileTimes {
	readonly 'heartbeat-interval': number;
	readonly 'election-timeout': number;
}

/** Each election timeout is at least ten times the typical RTT of that kind of network. The cloud preset also allows for virtual machine pauses. */
const PROFILES: Readonly<Record<'lan' | 'wan' | 'cloud', ProfileTimes>> = {
	lan: { 'heartbeat-interval': 50, 'election-timeout': 500 },
	cloud: { 'heartbeat-interval': 150, 'election-timeout': 1_500 },
	wan: { 'heartbeat-interval': 300, 'election-timeout': 3_000 },
};

export function profileOf(tuning: Tuning): ProfileTimes | null {
	return tuning === 'lan' || tuning === 'wan' || tuning === 'cloud' ? PROFILES[tuning] : null;
}
