/**
 * Values that etcd starts with and that the option table does not have: zero, empty, beyond a limit, spelled otherwise. Each is replaced with the value in
 * force, with a warning where that changes its meaning. Anything else passes unchanged, for values.ts to accept or refuse. Pure.
 */
import { parseSignedDuration, parseWholeNumber } from '../../base/arguments/scalars.ts';
import { showDuration } from '../duration.ts';
import { type OptionName, optionSpec } from '../options.ts';
import { fitRetention } from '../retention.ts';
import type { Setting } from '../setting.ts';
import { quoteShort } from '../values.ts';

export interface Fitted {
	readonly settings: readonly Setting[];
	/** Lines for the log. */
	readonly warnings: readonly string[];
}

interface Fit {
	/** Null: as if the option were not set. */
	readonly text: string | null;
	readonly warning: string | null;
}

/** etcd has the same limits for these, and refuses too. */
const STRICT: readonly OptionName[] = ['heartbeat-interval', 'election-timeout'];
/** Other integers are unsigned in etcd. */
const SIGNED: readonly OptionName[] = ['quota-backend-bytes', 'max-learners', 'distributed-tracing-sampling-rate'];
/** For these, 0 and less mean the default. */
const DEFAULT_AT_ZERO: readonly OptionName[] = [
	'snapshot-count',
	'max-concurrent-streams',
	'watch-progress-notify-interval',
	'auth-token-ttl',
	'self-signed-cert-validity',
	'warning-unary-request-duration',
	'grpc-keepalive-timeout',
	'discovery-dial-timeout',
	'discovery-request-timeout',
	'discovery-keepalive-time',
	'discovery-keepalive-timeout',
];
/** Not --initial-cluster-state: a template that leaves it empty must not found a cluster where it should join one. */
const DEFAULT_WHEN_EMPTY: readonly OptionName[] = [
	'name',
	'listen-client-urls',
	'listen-peer-urls',
	'advertise-client-urls',
	'initial-advertise-peer-urls',
	'auto-compaction-mode',
	'auto-compaction-retention',
	'tls-min-version',
	'log-level',
	'log-format',
	'log-outputs',
	'log-rotation-config-json',
];
const LOG_LEVELS: ReadonlyMap<string, string> = new Map([
	['warning', 'warn'],
	['dpanic', 'panic'],
]);

export function fitSettings(given: readonly Setting[]): Fitted {
	const isByRevision = given.findLast(({ name }) => name === 'auto-compaction-mode')?.text.trim() === 'revision';
	const settings: Setting[] = [];
	const warnings: string[] = [];
	for (const setting of given) {
		const { text, warning } = fitSetting(setting, isByRevision) ?? { text: setting.text, warning: null };
		if (text !== null) {
			settings.push({ ...setting, text });
		}
		if (warning !== null) {
			warnings.push(`${setting.label}: ${quoteShort(setting.text)} ${warning}`);
		}
	}
	return { settings, warnings };
}

/** Null: it stays as it is. */
function fitSetting({ name, text }: Setting, isByRevision: boolean): Fit | null {
	if (text === '' && DEFAULT_WHEN_EMPTY.includes(name)) {
		return { text: null, warning: null };
	}
	switch (name) {
		case 'log-level':
			return fitLogLevel(text);
		case 'auth-token':
			return text === '' ? { text: null, warning: 'does not turn logins by password off, as it does in etcd: simple is in force' } : null;
		case 'auto-compaction-retention': {
			const fitted = fitRetention(isByRevision ? 'revision' : 'periodic', text);
			return fitted === null ? null : { text: fitted, warning: `is outside what quorate supports: ${fitted} is in force` };
		}
		default:
			return fitNumber(name, text);
	}
}

function fitLogLevel(text: string): Fit {
	const level = text.trim().toLowerCase();
	return { text: LOG_LEVELS.get(level) ?? level, warning: null };
}

function fitNumber(name: OptionName, text: string): Fit | null {
	const spec = optionSpec(name);
	if ((spec.type !== 'integer' && spec.type !== 'duration') || spec.group === 'quorate' || STRICT.includes(name)) {
		return null;
	}
	const isTime = spec.type === 'duration';
	const value = Number((isTime ? parseSignedDuration(text) : parseWholeNumber(text)) ?? Number.NaN);
	if (Number.isNaN(value) || (value < 0 && !isTime && !SIGNED.includes(name))) {
		return null;
	}
	const isInRange = value >= spec.min && value <= spec.max;
	// The highest cost of bcrypt would make each login take days.
	if ((value <= 0 && DEFAULT_AT_ZERO.includes(name)) || (name === 'bcrypt-cost' && !isInRange)) {
		return { text: null, warning: `means the default: ${spec.default} is in force` };
	}
	if (isInRange) {
		return null;
	}
	const [side, limit] = value < spec.min ? (['below', spec.min] as const) : (['above', spec.max] as const);
	const shown = isTime ? showDuration(limit) : String(limit);
	return { text: shown, warning: `is ${side} the limit of quorate: ${shown} is in force` };
}
