/** The options for membership changes: safety checks, joining with a token, and Kubernetes StatefulSets. */
import type { OptionSpec } from './spec.ts';

export const MEMBERSHIP_OPTIONS = {
	'strict-reconfig-check': {
		type: 'boolean',
		default: true,
		help: 'Reject membership changes that could cause a loss of quorum.',
	},
	'max-learners': {
		type: 'integer',
		unit: 'members',
		min: 0,
		max: 1000,
		default: 1,
		help: 'Maximum number of learners (non-voting members) in the cluster.',
	},
} as const satisfies Record<string, OptionSpec>;

export const JOIN_OPTIONS = {
	join: {
		type: 'text',
		default: '',
		help: 'Comma-separated client URLs of a running cluster to join. Requires --join-token, which quorate member add prints when run with --join. Options that are not set locally are inherited from the cluster.',
	},
	'join-token': {
		type: 'text',
		default: '',
		help: 'Join token for --join. Used only on an empty data directory.',
	},
	'join-as': {
		type: 'choice',
		choices: ['voter', 'learner'],
		default: 'voter',
		help: 'Role of this member when it joins with --join-token. A voter starts as a learner and is promoted automatically once it has caught up.',
	},
	'read-replica': {
		type: 'boolean',
		default: false,
		help: 'While this member is a learner, serve clients as a follower does, including watches, linearizable reads, leases and writes. The member never promotes itself. Has no effect on a voter.',
	},
	'snapshot-send-rate': {
		type: 'integer',
		unit: 'MB/s',
		min: 0,
		max: 1_000_000,
		default: 0,
		help: 'Maximum rate at which the leader sends a snapshot to a member, in MB/s or with a unit, as in 1GiB/s. A limit leaves network bandwidth for requests, but delays the recovery of a voter. 0 means no limit.',
	},
	'dns-servers': {
		type: 'text',
		default: '',
		help: "DNS servers for --discovery-srv: address:port,... Default: the system's resolvers.",
	},
} as const satisfies Record<string, OptionSpec>;

export const STATEFULSET_OPTIONS = {
	statefulset: {
		type: 'text',
		default: '',
		help: 'Name of the Kubernetes StatefulSet to which this pod belongs. The pods then found the cluster, join it and leave it automatically. Replaces --initial-cluster.',
	},
	'restore-from': {
		type: 'text',
		default: '',
		help: "With --statefulset, founds the cluster from a backup in --backup-target instead of empty: latest, a backup's name, or a time such as 2026-12-24T03:00:00Z. Has no effect once the cluster exists.",
	},
	'service-account-dir': {
		type: 'text',
		default: '',
		help: "Directory with the files token, ca.crt and namespace, with which --statefulset calls the Kubernetes API. If empty, the pod's standard mount is used.",
	},
} as const satisfies Record<string, OptionSpec>;
