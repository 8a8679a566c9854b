/**
 * Adapts option values that etcd accepts but quorate does not: zero, empty, out of range, or spelled differently. Each is replaced by a supported
 * value, with a warning if its meaning changes. Other values are left unchanged for config/values.ts to validate.
 */

import { parseSignedDuration, parseWholeNumber } from '../../base/arguments/scalars.ts';
import { parseByteSize } from '../../base/arguments/sizes.ts';
import { showDuration } from '../../base/duration.ts';
import { FORMERLY_ETCD, isOwnOption, type OptionName, optionSpec } from '../options/table.ts';
import { fitRetention } from '../retention.ts';
import type { Setting } from '../setting.ts';
import { quoteShort } from '../values.ts';

export interface Fitted {
	readonly settings: readonly Setting[];
	/** Warnings to log at startup. */
	readonly warnings: readonly string[];
}

interface Fit {
	/** The replacement value, or null to treat the option as unset. */
	readonly text: string | null;
	readonly warning: string | null;
}

/** These options are never adapted, because etcd enforces the same limits. */
const STRICT: readonly OptionName[] = ['heartbeat-interval', 'election-timeout'];
/** The integer options that etcd allows to be negative. */
const SIGNED: readonly OptionName[] = ['quota-backend-bytes', 'max-learners', 'distributed-tracing-sampling-rate'];
/** For these options, 0 or less means the default. */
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
/** --initial-cluster-state is deliberately omitted. If a template left it empty, the default would bootstrap a new cluster instead of joining one. */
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

/** Returns null if the setting needs no change. */
function fitSetting({ name, text }: Setting, isByRevision: boolean): Fit | null {
	if (text === '' && DEFAULT_WHEN_EMPTY.includes(name)) {
		return { text: null, warning: null };
	}
	switch (name) {
		case 'log-level':
			return fitLogLevel(text);
		case 'auth-token':
			return text === '' ? { text: null, warning: 'does not disable password authentication, unlike in etcd: using simple' } : null;
		case 'auto-compaction-retention': {
			const fitted = fitRetention(isByRevision ? 'revision' : 'periodic', text);
			return fitted === null ? null : { text: fitted, warning: `is outside the supported range: using ${fitted}` };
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
	const isStrict = isOwnOption(name) ? !FORMERLY_ETCD.includes(name) : STRICT.includes(name);
	if ((spec.type !== 'integer' && spec.type !== 'duration') || isStrict) {
		return null;
	}
	const isTime = spec.type === 'duration';
	const parseInteger = !isTime && spec.unit === 'bytes' ? parseByteSize : parseWholeNumber;
	const value = Number((isTime ? parseSignedDuration(text) : parseInteger(text)) ?? Number.NaN);
	if (Number.isNaN(value) || (value < 0 && !isTime && !SIGNED.includes(name))) {
		return null;
	}
	const isInRange = value >= spec.min && value <= spec.max;
	// An out-of-range bcrypt cost is replaced by the default, because clamping it to the maximum would make each login take days.
	if ((value <= 0 && DEFAULT_AT_ZERO.includes(name)) || (name === 'bcrypt-cost' && !isInRange)) {
		return { text: null, warning: `means the default: using ${spec.default}` };
	}
	if (isInRange) {
		return null;
	}
	const [side, limit] = value < spec.min ? (['below', spec.min] as const) : (['above', spec.max] as const);
	const shown = isTime ? showDuration(limit) : String(limit);
	return { text: shown, warning: `is ${side} the supported range: using ${shown}` };
}
