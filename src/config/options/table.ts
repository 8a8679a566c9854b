/**
 * The option table, from which flags, environment variables, configuration file keys, help and config/default.yml are derived.
 * It holds only data. config/values.ts parses each value, and config/check.ts validates combinations. foreign.ts lists etcd's other flags.
 */

import { MEBIBYTE } from '../../base/bytes.ts';
import { ITERATION_MESSAGES_MAX, ITERATION_MILLISECONDS_MAX, WORKER_BYTES_MAX, WORKER_REQUESTS_MAX } from '../../base/limits.ts';
import { TUNINGS } from '../tuning-profile.ts';
import { AUTH_OPTIONS } from './auth.ts';
import { BACKUP_OPTIONS } from './backup.ts';
import { DISCOVERY_OPTIONS } from './discovery.ts';
import { LEADER_OPTIONS } from './leader.ts';
import { LIMIT_OPTIONS } from './limit.ts';
import { LOGGING_ALIASES, LOGGING_OPTIONS } from './logging.ts';
import { OPERATION_ALIASES, OPERATION_OPTIONS } from './operation.ts';
import { SECURITY_ALIASES, SECURITY_OPTIONS } from './security.ts';
import { SPACE_OPTIONS } from './space.ts';
import type { OptionSpec } from './spec.ts';
import { STATEFULSET_OPTIONS } from './statefulset.ts';
import { TRACING_ALIASES, TRACING_OPTIONS } from './tracing.ts';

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
		help: "Directory for the store and, without --wal-dir, the WAL. Only one process can use it at a time. If unset and etcd's directory NAME.etcd exists, the member uses that directory and converts its data.",
	},
	'wal-dir': {
		group: 'member',
		type: 'text',
		default: '',
		help: 'Directory for the WAL, usually on a disk of its own. An existing WAL is moved there at startup, and the option is required from then on. To move the WAL back, set it to the data directory.',
	},
	'listen-client-urls': {
		group: 'member',
		type: 'urls',
		use: 'listen',
		default: 'http://localhost:2379',
		help: 'URLs to listen on for clients. gRPC and HTTP share each port. Schemes: http, https, unix, unixs. The host must be an IP address or localhost. Requires --advertise-client-urls.',
	},
	'listen-peer-urls': {
		group: 'member',
		type: 'urls',
		use: 'listen',
		default: 'http://localhost:2380',
		help: 'URLs to listen on for peer traffic. The host must be an IP address or localhost.',
	},
	'advertise-client-urls': {
		group: 'member',
		type: 'urls',
		use: 'publish',
		default: 'http://localhost:2379',
		help: "This member's client URLs, which the cluster advertises to clients.",
	},
	'initial-advertise-peer-urls': {
		group: 'cluster',
		type: 'urls',
		use: 'advertise',
		default: 'http://localhost:2380',
		help: "This member's peer URLs, at which the other members reach it.",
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
		help: 'new: bootstrap a cluster from the members in --initial-cluster. existing: join a running cluster, to which this member must already have been added.',
	},
	'initial-cluster-token': {
		group: 'cluster',
		type: 'text',
		default: 'etcd-cluster',
		help: 'Distinguishes clusters that were bootstrapped with the same URLs.',
	},
	...DISCOVERY_OPTIONS,
	'strict-reconfig-check': {
		group: 'membership',
		type: 'boolean',
		default: true,
		help: 'Reject membership changes that could cause a loss of quorum.',
	},
	'max-learners': {
		group: 'membership',
		type: 'integer',
		unit: 'members',
		min: 0,
		max: 1000,
		default: 1,
		help: 'Maximum number of learners (non-voting members) in the cluster.',
	},
	'heartbeat-interval': {
		group: 'timing',
		type: 'integer',
		unit: 'ms',
		min: 1,
		max: 10_000,
		default: 100,
		help: "Interval between the leader's heartbeats.",
	},
	'election-timeout': {
		group: 'timing',
		type: 'integer',
		unit: 'ms',
		min: 5,
		max: 50_000,
		default: 1000,
		help: 'Time without contact from a leader after which a member starts an election. Must be at least 5 heartbeat intervals.',
	},
	'initial-election-tick-advance': {
		group: 'timing',
		type: 'boolean',
		default: true,
		help: 'At startup, treat most of the first election timeout as already elapsed.',
	},
	'pre-vote': {
		group: 'timing',
		type: 'boolean',
		default: true,
		help: "Use Raft's pre-vote phase: check that an election can be won before starting it. This keeps a rejoining member from disrupting the leader.",
	},
	'snapshot-count': {
		group: 'timing',
		type: 'integer',
		unit: 'entries',
		min: 1,
		max: 1_000_000_000,
		default: 10_000,
		help: 'Number of applied entries between compactions of the Raft log.',
	},
	'snapshot-catchup-entries': {
		group: 'timing',
		type: 'integer',
		unit: 'entries',
		min: 0,
		max: 1_000_000_000,
		default: 5000,
		help: 'Number of entries kept after a Raft log compaction, so that slow followers can catch up. Large entries count more than once toward this number: once more per 8 KiB. A single-member cluster keeps none.',
	},
	'snapshot-send-rate': {
		group: 'quorate',
		type: 'integer',
		unit: 'MB/s',
		min: 0,
		max: 1_000_000,
		default: 0,
		help: 'Maximum rate at which the leader sends a snapshot to a member. A limit leaves network bandwidth for requests, but delays the recovery of a voter. 0 means no limit.',
	},
	...SPACE_OPTIONS,
	...SECURITY_OPTIONS,
	...AUTH_OPTIONS,
	...LIMIT_OPTIONS,
	'dashboard-writes': {
		group: 'quorate',
		type: 'boolean',
		default: false,
		help: 'Allow the dashboard to put and delete keys. Each write succeeds only if the key has not changed since it was displayed. If false, the dashboard is read-only.',
	},
	...OPERATION_OPTIONS,
	...TRACING_OPTIONS,
	...LOGGING_OPTIONS,
	'config-file': {
		group: 'program',
		type: 'text',
		default: '',
		flagOnly: true,
		help: 'YAML or JSON configuration file. If set, all other flags and environment variables are ignored. Can also be set by ETCD_CONFIG_FILE.',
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
		help: 'Print the commands and the most common flags, and exit.',
	},
	'help-all': {
		group: 'program',
		type: 'boolean',
		default: false,
		flagOnly: true,
		help: 'Print the commands and all flags, and exit.',
	},
	join: {
		group: 'quorate',
		type: 'text',
		default: '',
		help: 'Comma-separated client URLs of a running cluster to join. Requires --join-token, which quorate member add prints when run with --join. Options that are not set locally are inherited from the cluster.',
	},
	'join-token': {
		group: 'quorate',
		type: 'text',
		default: '',
		help: 'Join token for --join. Used only on an empty data directory.',
	},
	'join-as': {
		group: 'quorate',
		type: 'choice',
		choices: ['voter', 'learner'],
		default: 'voter',
		help: 'Role of this member when it joins with --join-token. A voter starts as a learner and is promoted automatically once it has caught up.',
	},
	'read-replica': {
		group: 'quorate',
		type: 'boolean',
		default: false,
		help: 'While this member is a learner, serve clients as a follower does, including watches, linearizable reads, leases and writes. The member never promotes itself. Has no effect on a voter.',
	},
	tuning: {
		group: 'quorate',
		type: 'choice',
		choices: TUNINGS,
		default: 'off',
		help: 'Preset for the heartbeat interval and election timeout: lan (50 and 500 ms), cloud (150 and 1500 ms) or wan (300 and 3000 ms). With auto, the leader measures its RTTs and all members adjust their timeouts together. Must be the same on every member.',
	},
	...STATEFULSET_OPTIONS,
	...LEADER_OPTIONS,
	placement: {
		group: 'quorate',
		type: 'text',
		default: 'auto',
		help: "How the member's components (actors) are assigned to threads. own: one thread per actor. single: one thread for all. main: all on the process's main thread, which starts fastest and is meant for tests. auto: own if there are at least four cores and 1 GiB of memory, otherwise single. You can also list the groups of actors that share a thread, such as raft+log+peer,store,watch+api.",
	},
	cores: {
		group: 'quorate',
		type: 'integer',
		unit: 'cores',
		min: 0,
		max: 4_096,
		default: 0,
		help: "The most cores for which --placement auto and the default number of API workers plan. Set it to a container's CPU request if the container has no limit. 0 means all cores that the process may use.",
	},
	'api-lanes': {
		group: 'quorate',
		type: 'integer',
		unit: 'workers',
		min: 0,
		max: 64,
		default: 0,
		help: 'Number of API workers, which serve clients. Each has its own thread, unless --placement groups api with another actor. 0 selects min(cores / 2, memory / 512 MiB, 8) workers, but at least one, or one worker if api shares a thread with another actor. Connections are spread across workers only for TCP on Linux.',
	},
	'watch-lanes': {
		group: 'quorate',
		type: 'integer',
		unit: 'workers',
		min: 1,
		max: 64,
		default: 1,
		help: 'Number of watch workers, which match events to watchers. The API workers are divided among them. Each watch worker has its own thread, unless --placement groups watch with another actor.',
	},
	'turn-messages': {
		group: 'quorate',
		type: 'integer',
		unit: 'messages',
		min: 1,
		max: 100_000,
		default: ITERATION_MESSAGES_MAX,
		help: 'Maximum number of messages that an actor (an internal component, such as raft or store) handles before it sends its batched output.',
	},
	'turn-milliseconds': {
		group: 'quorate',
		type: 'integer',
		unit: 'ms',
		min: 1,
		max: 1000,
		default: ITERATION_MILLISECONDS_MAX,
		help: 'Maximum time that an actor (an internal component, such as raft or store) spends handling messages before it sends its batched output.',
	},
	'lane-requests-max': {
		group: 'quorate',
		type: 'integer',
		unit: 'requests',
		min: 1,
		max: 1_000_000,
		default: WORKER_REQUESTS_MAX,
		help: 'Maximum number of requests in flight per API worker. Further requests fail with "etcdserver: too many requests".',
	},
	'lane-bytes-max': {
		group: 'quorate',
		type: 'integer',
		unit: 'bytes',
		min: MEBIBYTE,
		max: 4096 * MEBIBYTE,
		default: WORKER_BYTES_MAX,
		help: 'Maximum total size of the requests in flight per API worker. The default is lowered on a member with little memory.',
	},
	...BACKUP_OPTIONS,
} as const satisfies Record<string, OptionSpec>;

export type OptionName = keyof typeof OPTIONS;
export const OPTION_NAMES = Object.keys(OPTIONS) as readonly OptionName[];

/** The names that these options had in etcd while they were experimental. The "catch-up" spelling appears only in etcd's configuration files. */
const EXPERIMENTAL_ALIASES = {
	'experimental-max-learners': 'max-learners',
	'experimental-corrupt-check-time': 'corrupt-check-time',
	'experimental-compact-hash-check-time': 'compact-hash-check-time',
	'experimental-snapshot-catchup-entries': 'snapshot-catchup-entries',
	'experimental-snapshot-catch-up-entries': 'snapshot-catchup-entries',
	'experimental-watch-progress-notify-interval': 'watch-progress-notify-interval',
} as const satisfies Record<string, OptionName>;

/** Maps other names of options to their main names. */
export const ALIASES: ReadonlyMap<string, OptionName> = new Map<string, OptionName>([
	...Object.entries(SECURITY_ALIASES),
	...Object.entries(OPERATION_ALIASES),
	...Object.entries(LOGGING_ALIASES),
	...Object.entries(TRACING_ALIASES),
	...Object.entries(EXPERIMENTAL_ALIASES),
	['api-workers', 'api-lanes'],
	['watch-workers', 'watch-lanes'],
]);

/** quorate's own options that were released like etcd's. Their ETCD_ variables still work, and a number out of range is still fitted. */
export const FORMERLY_ETCD: readonly OptionName[] = ['snapshot-send-rate', 'value-compression'];

/** Resolves an alias. Returns any other name unchanged. */
export function currentName(name: string): string {
	return ALIASES.get(name) ?? name;
}

export function isOptionName(name: string): name is OptionName {
	return Object.hasOwn(OPTIONS, name);
}

/** Returns the option's row, widened to the general OptionSpec type. */
export function optionSpec(name: OptionName): OptionSpec {
	return OPTIONS[name];
}

/** ETCD_LISTEN_CLIENT_URLS for etcd's options, QUORATE_API_LANES for quorate's own. */
export function environmentName(name: OptionName, alias: string = name): string {
	const prefix = OPTIONS[name].group === 'quorate' ? 'QUORATE_' : 'ETCD_';
	return prefix + alias.toUpperCase().replaceAll('-', '_');
}

/** The default as displayed in the help and in default.yml. */
export function shownDefault(name: OptionName): string {
	const spec = optionSpec(name);
	return ('shownDefault' in spec ? spec.shownDefault : undefined) ?? String(spec.default);
}
