/** The options for Raft's timeouts and log, and for the choice of the leader. */
import { MILLISECONDS_PER_DAY } from '../../base/duration.ts';
import { TUNINGS } from '../tuning-profile.ts';
import type { OptionSpec } from './spec.ts';

export const RAFT_OPTIONS = {
	'heartbeat-interval': {
		type: 'integer',
		unit: 'ms',
		min: 1,
		max: 10_000,
		default: 100,
		help: "Interval between the leader's heartbeats. Setting it changes the default of --tuning to off.",
	},
	'election-timeout': {
		type: 'integer',
		unit: 'ms',
		min: 5,
		max: 50_000,
		default: 1000,
		help: 'Time without contact from a leader after which a member starts an election. Must be at least 5 heartbeat intervals. Setting it changes the default of --tuning to off.',
	},
	'initial-election-tick-advance': {
		type: 'boolean',
		default: true,
		help: 'At startup, treat most of the first election timeout as already elapsed.',
	},
	'pre-vote': {
		type: 'boolean',
		default: true,
		help: "Use Raft's pre-vote phase: check that an election can be won before starting it. This keeps a rejoining member from disrupting the leader.",
	},
	'snapshot-count': {
		type: 'integer',
		unit: 'entries',
		min: 1,
		max: 1_000_000_000,
		default: 10_000,
		help: 'Number of applied entries between compactions of the Raft log.',
	},
	'snapshot-catchup-entries': {
		type: 'integer',
		unit: 'entries',
		min: 0,
		max: 1_000_000_000,
		default: 5000,
		help: 'Number of entries kept after a Raft log compaction, so that slow followers can catch up. Large entries count more than once toward this number: once more per 8 KiB. A single-member cluster keeps none.',
	},
} as const satisfies Record<string, OptionSpec>;

export const LEADER_OPTIONS = {
	tuning: {
		type: 'choice',
		choices: TUNINGS,
		default: 'auto',
		help: 'With auto, the members shorten the heartbeat interval and the election timeout as far as their links and disks allow. The default is off if --heartbeat-interval or --election-timeout is set, or with --pre-vote=false. The presets fix both: lan (50 and 500 ms), cloud (150 and 1500 ms) or wan (300 and 3000 ms). Use the same value on every member.',
	},
	'leader-priority': {
		type: 'integer',
		unit: 'points',
		min: 0,
		max: 100,
		default: 50,
		help: 'Leadership moves to the healthy, caught-up voter with the highest priority. A member with priority 0 leads only if no other member can.',
	},
	'leader-placement': {
		type: 'choice',
		choices: ['off', 'auto'],
		default: 'off',
		help: 'With auto, the leader hands over to a member of equal priority if that lowers the write latency, as predicted from RTTs, fsync times and where writes arrive. Set it on every member.',
	},
	'manual-leader-hold': {
		type: 'duration',
		min: 0,
		max: 30 * MILLISECONDS_PER_DAY,
		default: '10m',
		help: 'How long this member stays leader after move-leader has chosen it, regardless of --leader-priority and --leader-placement.',
	},
} as const satisfies Record<string, OptionSpec>;
