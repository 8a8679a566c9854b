/** The operational options of the option table (table.ts): slow request logs, profiling, feature gates, gRPC keepalives and unsafe switches. */

import { MILLISECONDS_PER_DAY, MILLISECONDS_PER_HOUR } from '../../base/duration.ts';
import type { OptionSpec } from './spec.ts';

export const OPERATION_OPTIONS = {
	'warning-unary-request-duration': {
		group: 'operation',
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_HOUR,
		default: '300ms',
		help: 'Log requests that take longer than this.',
	},
	'warning-apply-duration': {
		group: 'operation',
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_HOUR,
		default: '100ms',
		help: 'Log commands that take longer than this to apply.',
	},
	'enable-pprof': {
		group: 'operation',
		type: 'boolean',
		default: false,
		help: 'Serve profiles of every thread (.cpuprofile, .heapsnapshot) under /debug/pprof/ on the client URLs.',
	},
	'feature-gates': {
		group: 'operation',
		type: 'text',
		default: '',
		help: "etcd's feature gates: Name=true,Name=false. Only InitialCorruptCheck has an effect. The others log a warning.",
	},
	'grpc-keepalive-min-time': {
		group: 'operation',
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_DAY,
		default: '5s',
		help: 'Minimum interval between pings from a gRPC client. Clients that ping more often are disconnected (too_many_pings).',
	},
	'grpc-keepalive-interval': {
		group: 'operation',
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_DAY,
		default: '2h',
		help: 'Idle time after which the member pings a gRPC connection. 0 disables these pings.',
	},
	'grpc-keepalive-timeout': {
		group: 'operation',
		type: 'duration',
		min: 0,
		max: MILLISECONDS_PER_DAY,
		default: '20s',
		help: 'Time to wait for any data after a keepalive ping before closing the connection.',
	},
	'socket-reuse-port': {
		group: 'operation',
		type: 'boolean',
		default: false,
		help: 'Listen with SO_REUSEPORT, so that other processes can listen on the same ports. Linux only.',
	},
	'force-new-cluster': {
		group: 'operation',
		type: 'boolean',
		default: false,
		help: "DANGER. Turn this member's data into a single-member cluster, after a majority is permanently lost. The other members are removed, and writes that only they had are lost. Never restart the removed members. Remove this option before the next restart.",
	},
	'unsafe-no-fsync': {
		group: 'operation',
		type: 'boolean',
		default: false,
		help: 'DANGER. Disable fsync. A power failure can lose acknowledged writes, and a member that lost writes corrupts the whole cluster. For tests only.',
	},
	'unsafe-allow-unpatched-lmdb': {
		group: 'quorate',
		type: 'boolean',
		default: false,
		help: "DANGER. Start even if quorate's patched LMDB addon is missing. The member then runs the published LMDB binary, which can corrupt the store.",
	},
} as const satisfies Record<string, OptionSpec>;

/** Older names of the same options. */
export const OPERATION_ALIASES = {
	'experimental-warning-unary-request-duration': 'warning-unary-request-duration',
	'experimental-warning-apply-duration': 'warning-apply-duration',
} as const satisfies Record<string, keyof typeof OPERATION_OPTIONS>;
