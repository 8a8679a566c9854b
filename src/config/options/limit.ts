/** The limits on the size and number of client requests. */
import { MEBIBYTE } from '../../base/bytes.ts';
import type { OptionSpec } from './spec.ts';

export const LIMIT_OPTIONS = {
	'max-request-bytes': {
		type: 'integer',
		unit: 'bytes',
		min: 1024,
		max: 32 * MEBIBYTE,
		default: 1_572_864,
		help: 'Maximum size of a client request.',
	},
	'enable-grpc-gateway': {
		type: 'boolean',
		default: true,
		help: 'Serve the JSON gateway at /v3.',
	},
	'max-txn-ops': {
		type: 'integer',
		unit: 'operations',
		min: 1,
		max: 1_000_000,
		default: 128,
		help: 'Maximum number of operations in one branch of a transaction.',
	},
	'max-concurrent-streams': {
		type: 'integer',
		unit: 'streams',
		min: 1,
		max: 2 ** 32 - 1,
		default: 2 ** 32 - 1,
		help: 'Maximum number of concurrent requests on one HTTP/2 connection.',
	},
	'watch-progress-notify-interval': {
		type: 'duration',
		min: 100,
		max: 24 * 3_600_000,
		default: '10m0s',
		help: 'Idle time after which a watcher that requested progress notifications receives one.',
	},
} as const satisfies Record<string, OptionSpec>;
