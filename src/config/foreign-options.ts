/**
 * etcd's options that quorate knows and does not have. Those that change nothing a client relies on are accepted and said to be ignored;
 * those whose absence would make the daemon less safe than its owner thinks are refused. An option that is in no table is unknown.
 */

export interface ForeignOption {
	readonly name: string;
	readonly boolean: boolean;
	readonly refused: boolean;
	readonly why: string;
	/** Values of a refused option that ask for nothing. */
	readonly harmless: readonly string[];
}

interface Family {
	readonly why: string;
	readonly values?: string;
	readonly booleans?: string;
	readonly harmless?: readonly string[];
}

const REFUSED: readonly Family[] = [
	{ why: 'there is no proxy mode: run a member, or connect clients to the members', values: 'proxy', harmless: ['off'] },
	{ why: 'the v2 API has its own store', values: 'experimental-enable-v2v3' },
	{ why: 'a flag of etcd 0.4: use --advertise-client-urls', values: 'addr' },
	{ why: 'a flag of etcd 0.4: use --listen-client-urls', values: 'bind-addr' },
	{ why: 'a flag of etcd 0.4: use --initial-advertise-peer-urls', values: 'peer-addr' },
	{ why: 'a flag of etcd 0.4: use --listen-peer-urls', values: 'peer-bind-addr' },
	{ why: 'a flag of etcd 0.4: use --initial-cluster', values: 'peers peers-file' },
	{ why: 'a flag of etcd 2: gRPC is on the client URLs', values: 'experimental-gRPC-addr' },
	{ why: 'a flag of etcd 3.1: use --auto-compaction-retention', values: 'experimental-auto-compaction-retention', harmless: ['0'] },
];

const IGNORED: readonly Family[] = [
	{ why: '--enable-v2 decides whether the v2 API is served; etcd ignores this option since 3.7 and removes it in 3.8', values: 'v2-deprecation' },
	{ why: 'the log is in the data directory', values: 'wal-dir max-wals' },
	{ why: 'there is one snapshot at a time; etcd deprecates this option since 3.6 and removes it in 3.8', values: 'max-snapshots' },
	{
		why: 'there is nothing to defragment: free pages are reused',
		values: 'bootstrap-defrag-threshold-megabytes experimental-bootstrap-defrag-threshold-megabytes',
	},
	{
		why: 'quorate has another storage engine',
		values: `backend-bbolt-freelist-type experimental-backend-bbolt-freelist-type backend-batch-interval backend-batch-limit
			compaction-batch-limit experimental-compaction-batch-limit compaction-sleep-interval experimental-compaction-sleep-interval`,
		booleans: `memory-mlock experimental-memory-mlock experimental-txn-mode-write-with-shared-buffer
			experimental-stop-grpc-service-on-defrag`,
	},
	{ why: 'all packages have one log level: --log-level', values: 'log-package-levels' },
	{ why: 'the gRPC histograms that extensive adds are always reported', values: 'metrics' },
	{ why: 'addresses are always reused', booleans: 'socket-reuse-address' },
	{ why: 'a connection between members is closed after fifty heartbeat intervals without data', values: 'raft-read-timeout raft-write-timeout' },
	{ why: 'members report their versions when they start', values: 'downgrade-check-time experimental-downgrade-check-time' },
	{ why: 'members of different versions always work together', booleans: 'next-cluster-version-compatible' },
	{ why: 'a member waits for its cluster without a time limit', values: 'experimental-wait-cluster-ready-timeout' },
	{
		why: 'the remaining time of leases is always replicated',
		booleans: 'experimental-enable-lease-checkpoint experimental-enable-lease-checkpoint-persist',
	},
	{ why: 'members compare compactions unless --compact-hash-check-time is 0', booleans: 'experimental-compact-hash-check-enabled' },
	{ why: 'the system chooses the local address of connections to members', booleans: 'experimental-set-member-localaddr' },
	{
		why: 'there is no proxy mode',
		values: 'proxy-failure-wait proxy-refresh-interval proxy-dial-timeout proxy-write-timeout proxy-read-timeout',
	},
	{
		why: 'a flag of etcd 0.4',
		values: `cluster-active-size cluster-remove-delay cluster-sync-interval config max-result-buffer max-retry-attempts
			peer-heartbeat-interval peer-election-timeout retry-interval http-read-timeout http-write-timeout cpuprofile trace`,
		booleans: 'force snapshot v vv f experimental-v3demo',
	},
];

function expand(families: readonly Family[], refused: boolean): ForeignOption[] {
	return families.flatMap(({ why, values = '', booleans = '', harmless = [] }) => [
		...words(values).map((name) => ({ name, boolean: false, refused, why, harmless })),
		...words(booleans).map((name) => ({ name, boolean: true, refused, why, harmless: ['false', ...harmless] })),
	]);
}

function words(text: string): string[] {
	return text.split(/\s+/).filter((word) => word !== '');
}

/** By name. Made when it is first asked for: most members are started without any of them. */
let made: ReadonlyMap<string, ForeignOption> | null = null;

function foreignOptions(): ReadonlyMap<string, ForeignOption> {
	made ??= new Map([...expand(REFUSED, true), ...expand(IGNORED, false)].map((option) => [option.name, option]));
	return made;
}

export function foreignOption(name: string): ForeignOption | null {
	return foreignOptions().get(name) ?? null;
}

export function foreignOptionNames(): readonly string[] {
	return [...foreignOptions().keys()];
}
