/** The logging options: level, format and outputs. config/logging.ts validates them. */
import type { OptionSpec } from './spec.ts';

export const LOGGING_OPTIONS = {
	debug: {
		type: 'boolean',
		default: false,
		help: 'Same as --log-level=debug, as in etcd 3.4. --log-level takes precedence.',
	},
	'log-level': {
		type: 'choice',
		choices: ['debug', 'info', 'warn', 'error', 'panic', 'fatal'],
		default: 'info',
		help: 'Lowest severity to log.',
	},
	logger: {
		type: 'choice',
		choices: ['zap', 'capnslog'],
		default: 'zap',
		help: "Accepted but has no effect: JSON log lines always have the format of etcd's zap logger.",
	},
	'log-format': {
		type: 'choice',
		choices: ['json', 'console'],
		default: 'json',
		help: 'Log format. json: one object per line. console: human-readable columns. If no logging option is set and standard error is a terminal, quorate prints a shorter, readable log instead.',
	},
	'log-outputs': {
		type: 'text',
		default: 'default',
		help: 'Comma-separated log outputs: stderr, stdout or file paths. default and systemd/journal both mean standard error, and cannot be combined with other outputs.',
	},
	'enable-log-rotation': {
		type: 'boolean',
		default: false,
		help: 'Rotate the log file when it reaches its maximum size. --log-outputs must name exactly one file.',
	},
	'log-rotation-config-json': {
		type: 'text',
		default: '{}',
		help: 'Log rotation settings, as a JSON object. maxsize: maximum file size in MB (default 100). maxage: days to keep old files (default 0, no limit). maxbackups: number of old files to keep (default 0, no limit). localtime: use local time in file names (default false). compress: compress old files (default false).',
	},
} as const satisfies Record<string, OptionSpec>;
