/** The part of the option table (options.ts) about what clients may do: the size and number of requests, connections, and calls from browsers. */
import type { OptionSpec } from './option-spec.ts';

const MEBIBYTE = 2 ** 20;
const CONNECTIONS_MAX = 1_000_000;

export const LIMIT_OPTIONS = {
	'max-request-bytes': {
		group: 'limits',
		type: 'integer',
		unit: 'bytes',
		min: 1024,
		max: 32 * MEBIBYTE,
		default: 1_572_864,
		help: 'Maximum size of a client request.',
	},
	'enable-grpc-gateway': {
		group: 'limits',
		type: 'boolean',
		default: true,
		help: 'Serve the JSON gateway at /v3.',
	},
	'max-txn-ops': {
		group: 'limits',
		type: 'integer',
		unit: 'operations',
		min: 1,
		max: 1_000_000,
		default: 128,
		help: 'Maximum number of operations in one branch of a transaction.',
	},
	'max-concurrent-streams': {
		group: 'limits',
		type: 'integer',
		unit: 'streams',
		min: 1,
		max: 2 ** 32 - 1,
		default: 2 ** 32 - 1,
		help: 'Maximum number of concurrent requests on one HTTP/2 connection.',
	},
	'watch-progress-notify-interval': {
		group: 'limits',
		type: 'duration',
		min: 100,
		max: 24 * 3_600_000,
		default: '10m0s',
		help: 'Time without events after which a watcher that asked for progress notifications gets one.',
	},
	cors: {
		group: 'security',
		type: 'text',
		default: '',
		help: "Origins from which browsers may call this member, separated by commas, such as https://example.com; '*' allows all. Default: none.",
	},
	'host-whitelist': {
		group: 'security',
		type: 'text',
		default: '',
		help: "Host names that plain HTTP accepts, separated by commas, against DNS rebinding; '*' accepts all. Default: all, but on loopback browsers may use only localhost, addresses, and the names in --advertise-client-urls.",
	},
	'overload-guard': {
		group: 'quorate',
		type: 'choice',
		choices: ['off', 'memory', 'all'],
		default: 'memory',
		help: "What makes this member refuse requests before it runs out of it: memory, or all of memory, its threads' heaps, room for waiting requests and processor time. Large reads are refused first, then all reads, then puts; never deletes, renewals of leases, or root.",
	},
	'lane-connections-max': {
		group: 'quorate',
		type: 'integer',
		unit: 'connections',
		min: 16,
		max: CONNECTIONS_MAX,
		default: 16_384,
		help: 'Maximum number of client connections of the member; multiplied by --api-lanes if that is set. Further connections are closed. The limit is lower if the process may not open so many files.',
	},
	'lane-address-connections-max': {
		group: 'quorate',
		type: 'integer',
		unit: 'connections',
		min: 1,
		max: CONNECTIONS_MAX,
		default: 12_288,
		help: 'Maximum number of these connections from one address (IPv6: from one /64 network).',
	},
} as const satisfies Record<string, OptionSpec>;
