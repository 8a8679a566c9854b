/**
 * The option table: flags, environment, file keys, help and config/default.yml all derive from it.
 * It is data only: values.ts reads one value, check.ts holds the rules between options, foreign-options.ts lists etcd's other flags.
 */
import { LANE_BYTES_MAX, LANE_REQUESTS_MAX, TURN_MESSAGES_MAX, TURN_MILLISECONDS_MAX } from '../base/limits.ts';
import { AUTH_OPTIONS } from './auth-options.ts';
import { BACKUP_OPTIONS } from './backup-options.ts';
import { DASHBOARD_OPTIONS } from './dashboard-options.ts';
import { DISCOVERY_OPTIONS } from './discovery-options.ts';
import { JOIN_OPTIONS } from './join-options.ts';
import { LIMIT_OPTIONS } from './limit-options.ts';
import { LOGGING_ALIASES, LOGGING_OPTIONS } from './logging-options.ts';
import { OPERATION_ALIASES, OPERATION_OPTIONS } from './operation-options.ts';
import type { OptionSpec } from './option-spec.ts';
import { SECURITY_ALIASES, SECURITY_OPTIONS } from './security-options.ts';
import { SPACE_OPTIONS } from './space-options.ts';
import { TRACING_ALIASES, TRACING_OPTIONS } from './tracing-options.ts';
import { TUNINGS } from './tuning-profile.ts';

const MEBIBYTE = 2 ** 20;

export const OPTIONS = {
	name: {
		group: 'member',
		type: 'text',
		default: 'default',
		help: 'Human-readable name of this member.',
	},
	'data-dir': {
		group: 'member',
		type: 'text',
		default: '',
		shownDefault: '<name>.quorate',
		help: 'Directory for the log and the store. Only one process at a time can use it. Without it a member takes over NAME.etcd, if etcd has left that.',
	},
	'listen-client-urls': {
		group: 'member',
		type: 'urls',
		use: 'listen',
		default: 'http://localhost:2379',
		help: 'URLs to serve clients on, gRPC and HTTP on the same port. Schemes: http, https, unix, unixs. The host is an IP address or localhost. If you set this option, set --advertise-client-urls too.',
	},
	'listen-peer-urls': {
		group: 'member',
		type: 'urls',
		use: 'listen',
		default: 'http://localhost:2380',
		help: 'URLs to serve the other members on. The host is an IP address or localhost.',
	},
	'advertise-client-urls': {
		group: 'member',
		type: 'urls',
		use: 'publish',
		default: 'http://localhost:2379',
		help: 'Client URLs of this member that the cluster publishes to clients.',
	},
	'initial-advertise-peer-urls': {
		group: 'cluster',
		type: 'urls',
		use: 'advertise',
		default: 'http://localhost:2380',
		help: 'Peer URLs at which the other members reach this member.',
	},
	'initial-cluster': {
		group: 'cluster',
		type: 'cluster',
		default: '',
		shownDefault: '<name>=<initial-advertise-peer-urls>',
		help: 'The founding members: name=url,name=url. Repeat the name of a member that has several URLs.',
	},
	'initial-cluster-state': {
		group: 'cluster',
		type: 'choice',
		choices: ['new', 'existing'],
		default: 'new',
		help: 'new: the listed members found a cluster. existing: this member was added to a running cluster, which the list describes, and joins it.',
	},
	'initial-cluster-token': {
		group: 'cluster',
		type: 'text',
		default: 'etcd-cluster',
		help: 'Distinguishes clusters that were founded with the same URLs.',
	},
	...DISCOVERY_OPTIONS,
	'strict-reconfig-check': {
		group: 'membership',
		type: 'boolean',
		default: true,
		help: 'Refuse membership changes that could cost the cluster its majority.',
	},
	'max-learners': {
		group: 'membership',
		type: 'integer',
		unit: 'members',
		min: 0,
		max: 1000,
		default: 1,
		help: 'Maximum number of learners (members without a vote) at a time.',
	},
	'heartbeat-interval': {
		group: 'timing',
		type: 'integer',
		unit: 'ms',
		min: 1,
		max: 10_000,
		default: 100,
		help: 'Time between two heartbeats of the leader.',
	},
	'election-timeout': {
		group: 'timing',
		type: 'integer',
		unit: 'ms',
		min: 5,
		max: 50_000,
		default: 1000,
		help: 'Time without a leader after which a member starts an election. At least 5 heartbeat intervals.',
	},
	'initial-election-tick-advance': {
		group: 'timing',
		type: 'boolean',
		default: true,
		help: 'At start, count most of the first election timeout as already elapsed.',
	},
	'pre-vote': {
		group: 'timing',
		type: 'boolean',
		default: true,
		help: 'Before an election, ask the other members whether it could be won. This keeps a returning member from disturbing the leader.',
	},
	'snapshot-count': {
		group: 'timing',
		type: 'integer',
		unit: 'entries',
		min: 1,
		max: 1_000_000_000,
		default: 10_000,
		help: 'Applied entries between two compactions of the log.',
	},
	'snapshot-catchup-entries': {
		group: 'timing',
		type: 'integer',
		unit: 'entries',
		min: 0,
		max: 1_000_000_000,
		default: 5000,
		help: 'Entries that a compaction keeps in the log for slow followers. A large one counts once more for every 8 KiB; a member that is alone keeps none of these.',
	},
	...SPACE_OPTIONS,
	...SECURITY_OPTIONS,
	...AUTH_OPTIONS,
	...LIMIT_OPTIONS,
	...DASHBOARD_OPTIONS,
	...OPERATION_OPTIONS,
	...TRACING_OPTIONS,
	...LOGGING_OPTIONS,
	'config-file': {
		group: 'program',
		type: 'text',
		default: '',
		flagOnly: true,
		help: 'YAML or JSON file with these options. If it is set, all other flags and the environment are ignored. ETCD_CONFIG_FILE sets it too.',
	},
	version: {
		group: 'program',
		type: 'boolean',
		default: false,
		flagOnly: true,
		help: 'Print the version and exit.',
	},
	help: {
		group: 'program',
		type: 'boolean',
		default: false,
		flagOnly: true,
		help: 'Print this text and exit.',
	},
	...JOIN_OPTIONS,
	tuning: {
		group: 'quorate',
		type: 'choice',
		choices: TUNINGS,
		default: 'off',
		help: 'Heartbeat interval and election timeout for a kind of network: lan (50 and 500 ms), cloud (150 and 1500 ms), wan (300 and 3000 ms). auto: the leader measures its links, and all members change their times together. Must be the same on every member.',
	},
	placement: {
		group: 'quorate',
		type: 'text',
		default: 'auto',
		help: 'Which actors share a thread. own: one thread for each. single: one thread for all. main: the first thread of the process for all, which starts soonest, for tests. auto: own with at least four cores and 1 GiB of memory, otherwise single. Or groups, such as raft+log+peer,store,watch+api.',
	},
	'api-lanes': {
		group: 'quorate',
		type: 'integer',
		unit: 'lanes',
		min: 0,
		max: 64,
		default: 0,
		help: 'Number of API workers, which serve clients. Each has its own thread, unless --placement groups api with another role. 0: if they have their own threads, one for every two cores and 512 MiB of memory, at most 8; otherwise one. Only on Linux, and only for TCP, do several share the connections.',
	},
	'watch-lanes': {
		group: 'quorate',
		type: 'integer',
		unit: 'lanes',
		min: 1,
		max: 64,
		default: 1,
		help: 'Number of actors that hold watchers. Each serves some of the api lanes. Each has its own thread, unless --placement groups watch with another role.',
	},
	'turn-messages': {
		group: 'quorate',
		type: 'integer',
		unit: 'messages',
		min: 1,
		max: 100_000,
		default: TURN_MESSAGES_MAX,
		help: 'Maximum number of messages that an actor handles before it flushes its results.',
	},
	'turn-milliseconds': {
		group: 'quorate',
		type: 'integer',
		unit: 'ms',
		min: 1,
		max: 1000,
		default: TURN_MILLISECONDS_MAX,
		help: 'Maximum time that an actor works before it flushes its results.',
	},
	'lane-requests-max': {
		group: 'quorate',
		type: 'integer',
		unit: 'requests',
		min: 1,
		max: 1_000_000,
		default: LANE_REQUESTS_MAX,
		help: 'Maximum number of outstanding requests of one api lane. Further requests fail with "etcdserver: too many requests".',
	},
	'lane-bytes-max': {
		group: 'quorate',
		type: 'integer',
		unit: 'bytes',
		min: MEBIBYTE,
		max: 4096 * MEBIBYTE,
		default: LANE_BYTES_MAX,
		help: 'Maximum number of bytes in the outstanding requests of one api lane.',
	},
	...BACKUP_OPTIONS,
} as const satisfies Record<string, OptionSpec>;

export type OptionName = keyof typeof OPTIONS;
export const OPTION_NAMES = Object.keys(OPTIONS) as readonly OptionName[];

/** Names that etcd gave to options while they were on trial; the one with catch-up is of its files alone. */
const TRIAL_ALIASES = {
	'experimental-max-learners': 'max-learners',
	'experimental-corrupt-check-time': 'corrupt-check-time',
	'experimental-compact-hash-check-time': 'compact-hash-check-time',
	'experimental-snapshot-catchup-entries': 'snapshot-catchup-entries',
	'experimental-snapshot-catch-up-entries': 'snapshot-catchup-entries',
	'experimental-watch-progress-notify-interval': 'watch-progress-notify-interval',
} as const satisfies Record<string, OptionName>;

/** Older names, and the options that they stand for now. */
export const ALIASES: ReadonlyMap<string, OptionName> = new Map<string, OptionName>([
	...Object.entries(SECURITY_ALIASES),
	...Object.entries(OPERATION_ALIASES),
	...Object.entries(LOGGING_ALIASES),
	...Object.entries(TRACING_ALIASES),
	...Object.entries(TRIAL_ALIASES),
]);

/** The option that an older name stands for; any other name as it is. */
export function currentName(name: string): string {
	return ALIASES.get(name) ?? name;
}

export function isOptionName(name: string): name is OptionName {
	return Object.hasOwn(OPTIONS, name);
}

/** The table's row under its general type. */
export function optionSpec(name: OptionName): OptionSpec {
	return OPTIONS[name];
}

/** ETCD_LISTEN_CLIENT_URLS for etcd's options, QUORATE_API_LANES for quorate's own. */
export function environmentName(name: OptionName): string {
	const prefix = OPTIONS[name].group === 'quorate' ? 'QUORATE_' : 'ETCD_';
	return prefix + name.toUpperCase().replaceAll('-', '_');
}

/** The default as help and default.yml show it. */
export function shownDefault(name: OptionName): string {
	const spec = optionSpec(name);
	return ('shownDefault' in spec ? spec.shownDefault : undefined) ?? String(spec.default);
}
