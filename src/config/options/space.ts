/** The options for the store: quota, auto-compaction, corruption checks and compression. */
import { MILLISECONDS_PER_DAY } from '../../base/duration.ts';
import type { OptionSpec } from './spec.ts';

const BYTES_MAX = 2 ** 48;

export const SPACE_OPTIONS = {
	'quota-backend-bytes': {
		type: 'integer',
		unit: 'bytes',
		min: -BYTES_MAX,
		max: BYTES_MAX,
		default: 0,
		help: 'Maximum size of the store in bytes, counting only pages in use, after compression. Above this size, puts fail with NOSPACE. 0 means 2 GiB, and a negative value disables the quota.',
	},
	'auto-compaction-mode': {
		type: 'choice',
		choices: ['periodic', 'revision'],
		default: 'periodic',
		help: 'Unit of --auto-compaction-retention: time (periodic) or revisions (revision).',
	},
	'auto-compaction-retention': {
		type: 'text',
		default: '0',
		help: 'Amount of history to keep. periodic: a number of hours, or a duration such as 30m. revision: a number of revisions. 0 disables automatic compaction.',
	},
	'corrupt-check-time': {
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_DAY,
		default: '5m0s',
		help: "Interval at which the leader compares the hashes of the members' stores. The interval is at least ten times as long as the last hash took. 0 disables the check.",
	},
	'compact-hash-check-time': {
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_DAY,
		default: '1m0s',
		help: "Interval at which the leader checks for a new compaction and compares the members' keyspace hashes at the compaction revision. 0 disables the check.",
	},
	'experimental-initial-corrupt-check': {
		type: 'boolean',
		default: false,
		help: "Compare the store's hash with the other members before serving clients, and exit if one differs, unless a majority has this member's hash. If the comparison takes longer than the request timeout, it continues while the member serves.",
	},
} as const satisfies Record<string, OptionSpec>;

export const STORAGE_OPTIONS = {
	'value-compression': {
		type: 'choice',
		choices: ['zstd', 'off'],
		default: 'zstd',
		help: 'Compression of new values of 1 KiB or more in the store. With off, values that are already compressed stay so.',
	},
	'metrics-prefixes': {
		type: 'integer',
		unit: 'prefixes',
		min: 0,
		max: 100,
		default: 0,
		help: 'Report the sizes of this many of the largest key prefixes in /metrics. 0 reports none. Any client that can read the metrics can see these prefixes.',
	},
	'unsafe-allow-unpatched-lmdb': {
		type: 'boolean',
		default: false,
		help: "DANGER. Start even if quorate's patched LMDB addon is missing. The member then runs the published LMDB binary, which can corrupt the store.",
	},
} as const satisfies Record<string, OptionSpec>;
