/**
 * A member's configuration, validated and frozen. It is plain JSON, so that it can be passed to every thread.
 * Each field is named after its option (--max-request-bytes is maxRequestBytes) and documented in options/table.ts. Durations are in milliseconds.
 * Private keys appear only as file paths. The only secret is the discovery password, which stays on the main thread.
 */
import type { Discovery } from './discovery-config.ts';
import type { OptionName } from './options/table.ts';
import type { AutoCompaction } from './retention.ts';
import type { AccessSettings } from './settings/access.ts';
import type { AuthSettings } from './settings/auth.ts';
import type { BackupSettings } from './settings/backups.ts';
import type { LogSettings } from './settings/log.ts';
import type { TlsSettings } from './settings/tls.ts';
import type { TracingSettings } from './settings/tracing.ts';
import type { Values } from './values.ts';

/** The options that map directly to a Config field. Other options are combined into the fields that Config declares, or are not needed at runtime. */
const WITH_FIELD = [
	'name',
	'data-dir',
	'wal-dir',
	'listen-client-urls',
	'listen-client-http-urls',
	'listen-metrics-urls',
	'listen-peer-urls',
	'advertise-client-urls',
	'initial-advertise-peer-urls',
	'initial-cluster',
	'initial-cluster-state',
	'initial-cluster-token',
	'join',
	'join-as',
	'read-replica',
	'statefulset',
	'restore-from',
	'cores',
	'service-account-dir',
	'enable-v2',
	'v2-write-routing',
	'strict-reconfig-check',
	'max-learners',
	'heartbeat-interval',
	'election-timeout',
	'tuning',
	'leader-priority',
	'leader-placement',
	'manual-leader-hold',
	'initial-election-tick-advance',
	'pre-vote',
	'snapshot-count',
	'snapshot-catchup-entries',
	'snapshot-send-rate',
	'max-request-bytes',
	'enable-grpc-gateway',
	'max-txn-ops',
	'max-concurrent-streams',
	'watch-progress-notify-interval',
	'quota-backend-bytes',
	'value-compression',
	'corrupt-check-time',
	'metrics-prefixes',
	'compact-hash-check-time',
	'self-signed-cert-validity',
	'renew-certificates',
	'pki-dir',
	'dashboard-writes',
	'overload-guard',
	'lane-connections-max',
	'lane-address-connections-max',
	'warning-unary-request-duration',
	'warning-apply-duration',
	'grpc-keepalive-min-time',
	'grpc-keepalive-interval',
	'grpc-keepalive-timeout',
	'socket-reuse-port',
	'enable-pprof',
	'force-new-cluster',
	'unsafe-no-fsync',
	'unsafe-allow-unpatched-lmdb',
	'placement',
	'api-lanes',
	'watch-lanes',
	'turn-messages',
	'turn-milliseconds',
	'lane-requests-max',
	'lane-bytes-max',
] as const satisfies readonly OptionName[];

type FieldOf<Name extends string> = Name extends `${infer Head}-${infer Tail}` ? `${Head}${Capitalize<FieldOf<Tail>>}` : Name;
type Fields = { readonly [Name in (typeof WITH_FIELD)[number] as FieldOf<Name>]: Values[Name] };

export interface Config extends Fields {
	/** How the founding members are found if initialCluster does not list them. Used only on an empty data directory. */
	readonly discovery: Discovery;
	readonly autoCompaction: AutoCompaction;
	readonly initialCorruptCheck: boolean;
	readonly clientTls: TlsSettings;
	readonly peerTls: TlsSettings;
	readonly access: AccessSettings;
	readonly auth: AuthSettings;
	readonly logging: LogSettings;
	/** Null if tracing is disabled. */
	readonly tracing: TracingSettings | null;
	/** Null if backups are disabled. */
	readonly backups: BackupSettings | null;
	readonly logLevel: 'debug' | 'info' | 'warn' | 'error' | 'fatal';
}

export function fieldsOf(values: Values): Fields {
	const fieldOf = (name: string): string => name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
	return Object.fromEntries(WITH_FIELD.map((name) => [fieldOf(name), values[name]])) as unknown as Fields;
}
