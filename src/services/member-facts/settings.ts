/** The settings that can affect a member's latency. `quorate bench` stores them in files that users share, so they include no secret and no path. */
import { MEBIBYTE } from '../../base/bytes.ts';
import { showDuration } from '../../base/duration.ts';
import type { Config } from '../../config/config.ts';
import { fieldOf } from '../../config/config.ts';
import { LIMIT_OPTIONS } from '../../config/options/limit.ts';
import { OPERATION_OPTIONS } from '../../config/options/operation.ts';
import { LEADER_OPTIONS, RAFT_OPTIONS } from '../../config/options/raft.ts';
import { SPACE_OPTIONS, STORAGE_OPTIONS } from '../../config/options/space.ts';
import type { OptionSpec } from '../../config/options/spec.ts';
import { ADVANCED_OPTIONS, THREAD_OPTIONS } from '../../config/options/threads.ts';
import { cores, memoryBytes } from '../../runtime/process-limits.ts';
import { comparedOptions } from './compared-options.ts';

const GROUPS: readonly Readonly<Record<string, OptionSpec>>[] = [
	THREAD_OPTIONS,
	ADVANCED_OPTIONS,
	RAFT_OPTIONS,
	LEADER_OPTIONS,
	LIMIT_OPTIONS,
	SPACE_OPTIONS,
	STORAGE_OPTIONS,
	OPERATION_OPTIONS,
];
/** The member multiplies these by --api-workers, so a change of that option would appear as three changes. They only limit new connections. */
const OMITTED: readonly string[] = ['lane-connections-max', 'lane-address-connections-max', 'distributed-tracing-address'];
/** The compared options that can affect the latency, and are not in GROUPS. */
const COMPARED: readonly string[] = [
	'auto-compaction-retention',
	'auth-token',
	'audit-log',
	'bcrypt-cost',
	'listen-client-urls',
	'listen-peer-urls',
	'client-cert-auth',
	'cipher-suites',
];

export function latencySettings(config: Config): Readonly<Record<string, string>> {
	const { backups } = config;
	const options = GROUPS.flatMap(Object.entries<OptionSpec>).flatMap(([name, spec]) => {
		const value: unknown = Reflect.get(config, fieldOf(name));
		const isTime = spec.type === 'duration' || (spec.type === 'integer' && spec.unit === 'ms');
		return value === undefined || OMITTED.includes(name) ? [] : [[name, isTime ? showDuration(Number(value)) : String(value) || 'none']];
	});
	return {
		...Object.fromEntries(options),
		...Object.fromEntries(Object.entries(comparedOptions(config)).filter(([name]) => COMPARED.includes(name))),
		'wal-dir': config.walDir === '' ? 'none' : 'a directory',
		'log-level': config.logLevel,
		'backup-interval': backups === null ? 'no backups' : showDuration(backups.intervalMs),
		'backup-log-interval': showDuration(backups?.logMs ?? 0),
		'available cores': String(cores()),
		'available memory': `${Math.round(memoryBytes() / MEBIBYTE)} MiB`,
	};
}
