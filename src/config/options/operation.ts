/** The options for slow request logs, profiling, feature gates, gRPC keepalives, unsafe switches, tracing and the program itself. */
import { MILLISECONDS_PER_DAY, MILLISECONDS_PER_HOUR } from '../../base/duration.ts';
import type { OptionSpec } from './spec.ts';

export const OPERATION_OPTIONS = {
	'warning-unary-request-duration': {
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_HOUR,
		default: '300ms',
		help: 'Log requests that take longer than this.',
	},
	'warning-apply-duration': {
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_HOUR,
		default: '100ms',
		help: 'Log commands that take longer than this to apply.',
	},
	'enable-pprof': {
		type: 'boolean',
		default: false,
		help: 'Serve profiles of every thread (.cpuprofile, .heapsnapshot) under /debug/pprof/ on the client URLs.',
	},
	'feature-gates': {
		type: 'text',
		default: '',
		help: "etcd's feature gates: Name=true,Name=false. Only InitialCorruptCheck has an effect. The others log a warning. The flag can be repeated.",
	},
	'grpc-keepalive-min-time': {
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_DAY,
		default: '5s',
		help: 'Minimum interval between pings from a gRPC client. Clients that ping more often are disconnected (too_many_pings).',
	},
	'grpc-keepalive-interval': {
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_DAY,
		default: '2h',
		help: 'Idle time after which the member pings a gRPC connection. 0 disables these pings.',
	},
	'grpc-keepalive-timeout': {
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_DAY,
		default: '20s',
		help: 'Time to wait for any data after a keepalive ping before closing the connection.',
	},
	'socket-reuse-port': {
		type: 'boolean',
		default: false,
		help: 'Listen with SO_REUSEPORT, so that other processes can listen on the same ports. Linux only.',
	},
	'force-new-cluster': {
		type: 'boolean',
		default: false,
		help: "DANGER. Turn this member's data into a single-member cluster, after a majority is permanently lost. The other members are removed, and writes that only they had are lost. Never restart the removed members. Remove this option before the next restart.",
	},
	'unsafe-no-fsync': {
		type: 'boolean',
		default: false,
		help: 'DANGER. Disable fsync. A power failure can lose acknowledged writes, and a member that lost writes corrupts the whole cluster. For tests only.',
	},
	'enable-distributed-tracing': {
		type: 'boolean',
		default: false,
		help: 'Export unary gRPC calls as OpenTelemetry spans, including the stages of each write.',
	},
	'distributed-tracing-address': {
		type: 'text',
		default: 'localhost:4317',
		help: 'Address of the OpenTelemetry collector (OTLP over gRPC).',
	},
	'distributed-tracing-service-name': {
		type: 'text',
		default: 'etcd',
		help: 'Service name in traces. Must be the same on all members.',
	},
	'distributed-tracing-instance-id': {
		type: 'text',
		default: '',
		help: 'Identifier of this member in traces. Must be unique per member.',
	},
	'distributed-tracing-sampling-rate': {
		type: 'integer',
		unit: 'calls per million',
		min: 0,
		max: 1_000_000,
		default: 0,
		help: 'Number of calls per million to sample. A call is always exported if its caller has already sampled the trace.',
	},
} as const satisfies Record<string, OptionSpec>;

export const PROGRAM_OPTIONS = {
	'config-file': {
		type: 'text',
		default: '',
		flagOnly: true,
		help: 'YAML or JSON configuration file. If set, all other flags and environment variables are ignored. One that selects the store or protects it is an error, unless the file also changes that option from its default. Can also be set by ETCD_CONFIG_FILE.',
	},
	version: {
		type: 'boolean',
		default: false,
		flagOnly: true,
		help: 'Print the version and exit.',
	},
	help: {
		type: 'boolean',
		default: false,
		flagOnly: true,
		help: 'Print the commands and the most common flags, and exit.',
	},
	'help-all': {
		type: 'boolean',
		default: false,
		flagOnly: true,
		help: 'Print the commands and all flags, and exit.',
	},
} as const satisfies Record<string, OptionSpec>;
