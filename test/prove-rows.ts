import { BACKUP_ROWS } from './proofs/backup-rows.ts';
import { CUTOVER_ROWS } from './proofs/cutover-rows.ts';
import { MIGRATION_ROWS } from './proofs/migration-rows.ts';
import { NETWORK_ROWS } from './proofs/network-rows.ts';
import { PACKAGE_ROWS } from './proofs/package-rows.ts';
import { GO, type NeededProgram } from './setup.ts';

/** A long test that `npm run prove -- ROW` runs. It uses the same test files as `npm test`, in their full form. */
export interface ProveRow {
	readonly shows: string;
	readonly files: readonly string[];
	/** Variables that scale the short form up to the full one. FULL=1 is also set. */
	readonly environment: Readonly<Record<string, string>>;
	/** If set, the row runs once with each --placement in PLACEMENTS, or only with TEST_PLACEMENT if that is set. */
	readonly inBothPlacements?: true;
	/** Programs that the row needs in addition to those of `npm test`. */
	readonly programs?: readonly NeededProgram[];
}

export const PLACEMENTS = ['own', 'single'] as const;

export const PROVE_ROWS: Readonly<Record<string, ProveRow>> = {
	// The files of this row come from tiers.ts.
	extended: {
		shows: 'the test files and placements that do not fit into npm test, in their short form. CI runs this row',
		files: [],
		environment: {},
	},
	everyday: {
		shows:
			'stock clients with large transfers, bursts, idle connections and slow links get no error and no reconnection; prints their times as ratios to etcd 3.7. Needs root',
		files: ['test/everyday/everyday.test.ts'],
		environment: { QUORATE_DIST: '1' },
		programs: [GO],
	},
	'large-transfers': {
		shows:
			'members with 512 MiB serve lists of 1.5 GB, 1,000 writers of 1 MB, a watched deletion of 1 GB and leases with a million keys; the memory of a list does not grow with its size. Needs root',
		files: ['test/everyday/large-transfers.test.ts'],
		environment: { QUORATE_DIST: '1' },
		programs: [GO],
	},
	ctl: {
		shows: 'quorate ctl and etcdctl 3.7.4 give the same output and exit codes, against both quorate and etcd',
		files: ['test/clients/ctl-examples.test.ts'],
		environment: { ETCDCTL: 'real' },
	},
	'leader-kill': {
		shows: 'three members, 64 writers; the leader is killed repeatedly, then all members at once: no acknowledged write is lost, and hashes match',
		files: ['test/cluster/leader-kill.test.ts'],
		environment: { ROUNDS: '20', PUTS: '500', PUTS_PER_SECOND: '0' },
		inBothPlacements: true,
	},
	failover: {
		shows:
			'the leader is killed and paused ten times each, also with TLS and auth, and leaders of earlier releases are killed: no write, read or lease renewal through a follower fails, and no write is applied twice',
		files: ['test/cluster/failover.test.ts', 'test/compat/failover.test.ts', 'test/cluster/abandoned-writes.test.ts'],
		environment: { ROUNDS: '10' },
		inBothPlacements: true,
	},
	defragment: {
		shows:
			'800 MB on three members, 80 % deleted and compacted, then defrag under load and with kills: the file shrinks, and nothing fails or is lost',
		files: ['test/cluster/defragment.test.ts'],
		environment: { KEYS: '100000', KILLS: '5', PUTS_PER_SECOND: '1000' },
		inBothPlacements: true,
	},
	statefulset: {
		shows:
			'pods with --statefulset, on a mock of the Kubernetes API: founding, scaling, stopping, lost volumes, a lost ConfigMap, recovery and restore',
		files: ['test/cluster/statefulset.test.ts', 'test/proofs/hung-pod.test.ts'],
		environment: {},
		inBothPlacements: true,
	},
	'leader-priority': {
		shows: 'leadership follows --leader-priority, stays after move-leader, and leaves a member that has a slow disk, stops or is removed',
		files: ['test/cluster/leader-priority.test.ts'],
		environment: {},
		inBothPlacements: true,
	},
	'erratic-watchers': {
		shows:
			'watchers with random speeds, pauses and small windows run for an hour over gRPC, the gateway and the proxy, in both placements: none stalls or skips an event',
		files: ['test/cluster/erratic-watchers.test.ts'],
		environment: { SOAK_SECONDS: '3600', STEP_MS: '150' },
	},
	backpressure: {
		shows:
			'2,000 seeded sequences of message sizes, window updates and pauses on the HTTP/2 engine: all data arrives once the client resumes reading',
		files: ['test/unit/server/transport/http2/backpressure.property.test.ts'],
		environment: { RUNS: '2000' },
	},
	'threaded-starts': {
		shows: '200 starts with one thread per actor and four API workers, each followed immediately by large puts, gets and watches: no crash',
		files: ['test/cluster/threaded-starts.test.ts'],
		environment: { STARTS: '200' },
	},
	'mixed-versions': {
		shows:
			'release 0.1.0 and this build in one cluster under load, rolled forward and back, each leading and sending snapshots, in both placements: no write is lost, no member exits, and hashes match',
		files: ['test/compat/rolling.test.ts'],
		environment: { ROUNDS: '3', PUTS: '500', PUTS_PER_SECOND: '1000', PLACEMENTS: 'own,single' },
	},
	'mixed-c930bd53': {
		shows: 'the same as mixed-versions, with commit c930bd53',
		files: ['test/compat/rolling.test.ts'],
		environment: { RELEASE: 'c930bd53', PUTS: '500', PUTS_PER_SECOND: '1000', PLACEMENTS: 'own,single' },
	},
	'mixed-2b6cf482': {
		shows: 'the same as mixed-versions, with commit 2b6cf482; an acknowledged change of users, roles or tenants is enforced by both releases',
		files: ['test/compat/rolling.test.ts', 'test/cluster/access-changes.test.ts'],
		environment: { RELEASE: '2b6cf482', PUTS: '500', PUTS_PER_SECOND: '1000', PLACEMENTS: 'own,single' },
	},
	downgrade: {
		shows: 'the procedures in docs/how-to/upgrades.md, with etcdctl 3.7.4 for the downgrade commands: the data is unchanged',
		files: ['test/compat/upgrades-page.test.ts'],
		environment: { ETCDCTL: 'real' },
		programs: [GO],
	},
	'quick-kill': {
		shows: 'members are repeatedly killed within 100 ms of becoming ready: hashes match',
		files: ['test/proofs/quick-kill.test.ts'],
		environment: { ROUNDS: '50', PUTS_PER_SECOND: '0' },
		inBothPlacements: true,
	},
	'testing-library': {
		shows: 'quorate/testing: 100 consecutive three-member clusters leave no process, port or file behind; reports their time to ready',
		files: ['test/cluster/testing-library.test.ts'],
		environment: { CLUSTERS: '100' },
	},
	'leader-pause': {
		shows: 'the leader is paused for 5 s and resumed: no stale linearizable read, no lost write',
		files: ['test/cluster/leader-pause.test.ts'],
		environment: { PAUSE_MS: '5000', PUTS_PER_SECOND: '0' },
		inBothPlacements: true,
	},
	'take-over': {
		shows:
			'three-member clusters of etcd 3.4, 3.5, 3.6 and 3.7 are killed under load, and quorate takes over their data: no acknowledged write is lost, hashes match, and etcd can start again',
		files: ['test/cluster/take-over.test.ts'],
		environment: { ETCD_VERSIONS: 'Debian,3.4.34,3.5.37,3.6.18,3.7.4', PUTS: '5000' },
		programs: [GO],
	},
	...MIGRATION_ROWS,
	...CUTOVER_ROWS,
	...BACKUP_ROWS,
	...NETWORK_ROWS,
	...PACKAGE_ROWS,
	'etcd-restores': {
		shows:
			'etcd 3.4, 3.5, 3.6 and 3.7 each restore a snapshot, serve the same keys and are taken over again; each fails to start on a quorate data directory',
		files: ['test/proofs/etcd-restores.test.ts', 'test/cluster/beside-etcd.test.ts'],
		environment: { ETCD_VERSIONS: 'Debian,3.4.34,3.5.37,3.6.18,3.7.4' },
		programs: [GO],
	},
	'follower-snapshot': {
		shows:
			'a follower that misses 50,000 writes catches up by snapshot while writes continue, as do its watchers and the expiry times of its v2 keys',
		files: ['test/cluster/follower-snapshot.test.ts', 'test/cluster/watch.test.ts', 'test/cluster/v2-expiry.test.ts'],
		environment: { WRITES: '50000' },
		inBothPlacements: true,
	},
	membership: {
		shows:
			"members, including the leader, are added, promoted, moved, removed and swapped under load: no acknowledged write is lost, and errors match etcd's",
		files: ['test/cluster/membership.test.ts', 'test/proofs/member-swap.test.ts'],
		environment: { WRITERS: '64', PUTS: '5000', PUTS_PER_SECOND: '0' },
		inBothPlacements: true,
	},
	'client-watch': {
		shows: 'quorate/client, in Node and in Chromium, watches 10,000 writes while members are killed: every event arrives once, in order',
		files: ['test/cluster/client-watch.test.ts'],
		environment: { EVENTS: '10000', MEMBERS: '3', CHROMIUM: '1' },
	},
	'member-replace': {
		shows:
			'three members are replaced under load with one command each, even when machines are slow, are killed or return too early: no acknowledged write is lost; also joining with tokens and certificates',
		files: ['test/proofs/member-replace.test.ts', 'test/cluster/join-token.test.ts'],
		environment: { WRITERS: '64', PUTS: '1000', PUTS_PER_SECOND: '500' },
		inBothPlacements: true,
	},
	'lease-expiry': {
		shows:
			'100,000 leases expire within one second on one member, and 20,000 on three members across a leader change: all expire, none early, and writes continue',
		files: ['test/cluster/lease-expiry.test.ts'],
		environment: { LEASES_ALONE: '100000', LEASES_SHARED: '20000', SECONDS: '120' },
		inBothPlacements: true,
	},
	'watch-guarantees': {
		shows:
			'three members under kills, pauses, compaction and snapshots: validators confirm the eight watch guarantees on the recorded history, and requests are linearizable',
		files: ['test/robustness/validators/*.test.ts', 'test/cluster/watch-guarantees.test.ts'],
		environment: { ROUNDS: '6' },
		inBothPlacements: true,
	},
	'v2-long-polls': {
		shows: "10,000 long polls on one key: the time from a write until the last poll returns, and the member's memory per poll",
		files: ['test/cluster/v2-long-polls.test.ts'],
		environment: { POLLS: '10000', ROUNDS: '7' },
	},
	'v2-rewrites': {
		shows:
			'100 rounds in which 16 clients write 20 v2 keys of 200 to 12,200 bytes for 5 s, followed by SIGTERM and a restart: the member always starts, with all values intact',
		files: ['test/cluster/v2-rewrites.test.ts'],
		environment: { ROUNDS: '100', SECONDS: '5' },
	},
	'v2-modules': {
		shows: 'the lock and leader modules with clients that are killed, paused and disconnected: one holder at a time, and the index always increases',
		files: ['test/cluster/v2-modules.test.ts'],
		environment: { SECONDS: '120', WORKERS: '12' },
		inBothPlacements: true,
	},
	'crash-images': {
		shows: 'crash images in which each page written after a checkpoint is new, old or torn: the store recovers exactly',
		files: ['test/crash/checkpoint-images.test.ts', 'test/crash/child-kill.test.ts'],
		environment: { ROUNDS: '240', KILLS: '100' },
	},
	'power-cuts': {
		shows:
			"three members respond ahead of the leader's slow fsyncs, and a crash image is built after each disk operation: every image opens, a quorum holds every acknowledged write, and 12 clusters that start from images lose nothing",
		files: ['test/crash/power-cuts.test.ts'],
		environment: { PUTS: '160', STRIDE: '1', RESTARTS: '12' },
		inBothPlacements: true,
	},
	'journal-images': {
		shows: 'the WAL after kills, power failures and flipped bytes: everything reported as durable is recovered, or the log refuses to open',
		files: [
			'test/crash/wal-images.test.ts',
			'test/crash/wal-kill.test.ts',
			'test/unit/storage/wal/segments/*.test.ts',
			'test/unit/storage/wal/log-model.test.ts',
		],
		environment: { LIVES: '5000', KILLS: '200' },
	},
	'many-keys': {
		shows: '500,000 versions of 100,000 keys: a single range returns all keys, also after a kill and after a compaction under load',
		files: ['test/cluster/many-keys.test.ts'],
		environment: { KEYS: '100000' },
	},
	space: {
		shows:
			'a million random key changes across folders, with a kill, a compaction and a restore, then 200,000 more while one of three members is down and catches up by snapshot: key and byte counts per prefix always match a full scan',
		files: ['test/cluster/space.test.ts', 'test/unit/state/usage/*.test.ts'],
		environment: { CHANGES: '1000000' },
	},
	'memory-limit': {
		shows: 'a member with 100,000 keys in a 512 MiB container serves 100 clients for 5 minutes: it is not killed, and no request is lost',
		files: ['test/cluster/memory-limit.test.ts'],
		environment: { KEYS: '100000', SECONDS: '300' },
	},
	'access-matrix': {
		shows: 'no method or route, on any listener and in any state of a member, reveals data to a caller without the right',
		files: ['test/cluster/access-matrix.test.ts'],
		environment: { QUORATE_DIST: '1' },
		inBothPlacements: true,
	},
	'large-data': {
		shows:
			'revisions and responses of 550 MB arrive whole by gRPC, JSON, SSE, WebSocket and the proxy; a revision above 2 GiB cancels only the watchers that cannot receive it; many small keys fit in a small heap. Needs 16 GiB of memory',
		files: ['test/proofs/large-data.test.ts'],
		environment: { QUORATE_DIST: '1' },
	},
	'memory-budget': {
		shows:
			'a store of 2 GB in 512 MiB (single) and 1 GiB (own) gets unpaged lists, stalled watchers, 1,000 clients with 1 MB puts, a snapshot, a backup, a defragmentation and a deletion of everything: the member survives, and a light client is always served. Needs root',
		files: ['test/proofs/memory-budget.test.ts'],
		environment: { QUORATE_DIST: '1' },
	},
	'snapshot-roundtrip': {
		shows: "a million keys are exported to Debian's etcd and imported again: hashes match; reports time and memory",
		files: ['test/clients/snapshot-roundtrip.test.ts', 'test/clients/snapshot-etcd.test.ts', 'test/cluster/import.test.ts'],
		environment: { KEYS: '1000000' },
	},
	'byte-flips': {
		shows:
			'one byte at a time is flipped in the files of a cleanly stopped member: the member refuses to start or the flip is harmless, and no wrong value is returned',
		files: ['test/crash/byte-flips.test.ts', 'test/unit/storage/lmdb/walk.test.ts', 'test/unit/cli/data-check.test.ts'],
		environment: { FLIPS: '200', SEED: '7' },
	},
	'free-list': {
		shows: '5 million commits of mixed sizes under heavy writes with long-lived readers: every page is either in exactly one tree or free',
		files: ['test/crash/free-list.test.ts'],
		environment: { COMMITS: '5000000', WALK_EVERY: '50000' },
	},
	'lost-readers': {
		shows: 'a background check is killed while it reads the store: after 100,000 puts, the file is at most 10 % larger than without the kill',
		files: ['test/crash/lost-readers.test.ts'],
		environment: { PUTS: '100000' },
	},
	'kill-member': {
		shows: 'a member under load is killed at random times: no acknowledged write is lost, and its store matches a replay of its log',
		files: ['test/cluster/kill-member.test.ts'],
		environment: { KILLS: '100' },
		inBothPlacements: true,
	},
	'kill-storage': {
		shows:
			'the log and store alone are killed at random times, and before and after every durable step: no acknowledged write is lost, and the store matches a replay',
		files: ['test/crash/kill-storage.test.ts'],
		environment: { KILLS: '1000', POINTS: 'all' },
	},
	mirror: {
		shows:
			'quorate mirror, from quorate to etcd and back, is killed repeatedly while transactions are written: all arrive atomically and in order; a second mirror takes over from a killed one',
		files: ['test/cluster/mirror.test.ts'],
		environment: { PUTS: '1000' },
	},
	recover: {
		shows:
			'20 random quorum losses in clusters of 3, 4 and 5 members, some of them stopped, killed or paused beforehand: data that quorate recover reports as complete is complete, and the new cluster works',
		files: ['test/cluster/recover.test.ts', 'test/unit/admin/recovery/recovery.test.ts'],
		environment: { CASES: '20' },
		inBothPlacements: true,
	},
	tenants: {
		shows:
			'one client sends 500 concurrent puts next to ten light clients: their latency alone, next to it as a tenant with and without shared CPUs, and next to it with a rate limit; limits are enforced on three members',
		files: ['test/cluster/tenants.test.ts'],
		environment: { FLOODS: '5', PUTS: '200' },
	},
	'one-bad-disk': {
		shows:
			'a follower or leader with 200 MB free or with a frozen disk, on real mounts: writes through the other members succeed, and its own clients get errors',
		files: ['test/proofs/one-bad-disk.test.ts'],
		environment: {},
	},
	'wal-dir': {
		shows:
			'--wal-dir on another file system: a new member, a member of 97e76144, kill -9 at every step of a move, and a missing or full disk leave the data whole, or a refusal that changes nothing',
		files: ['test/proofs/wal-dir.test.ts', 'test/cluster/wal-dir.test.ts', 'test/crash/wal-move.test.ts'],
		environment: { STRIDE: '1' },
		inBothPlacements: true,
	},
	'disk-beside-etcd': {
		shows:
			"compared with etcd 3.7.4: how soon a member restarted under load serves again, and whether renewed 5 s leases survive a freeze of the leader's disk",
		files: ['test/proofs/disk-beside-etcd.test.ts'],
		environment: {},
		programs: [GO],
	},
	'disk-faults': {
		shows:
			'a failing, full or slow disk: the first I/O error ends the member with its exit code, and no acknowledged write is lost; a slow disk only adds latency',
		files: ['test/cluster/disk-faults.test.ts', 'test/cluster/full-disk.test.ts'],
		environment: {},
		inBothPlacements: true,
	},
	clients: {
		shows: "etcdctl (v2 and v3), curl, etcd3, python3-etcd and python3-etcd3 get the same responses as from Debian's etcd, in four configurations",
		files: ['test/clients/*.test.ts'],
		environment: {},
	},
	'hash-histories': {
		shows:
			'1,000 random histories of puts, deletes, transactions and compactions: HashKV matches etcd 3.7.4 at every revision, before and after compaction',
		files: ['test/clients/hash-histories.test.ts'],
		environment: { HISTORIES: '1000' },
		programs: [GO],
	},
	'client-soak': {
		shows:
			"etcd's Go client, jetcd, gRPC for Python and Node, and Rust's etcd-client, for an hour each, with one writer, 100 writers, 1,000 watchers, 5,000 leases and 1 MB values: each client keeps one connection throughout, and no call fails",
		files: ['test/clients/soak/client-soak.test.ts'],
		environment: {},
		programs: [
			GO,
			{ program: 'javac', arguments: ['-version'], package: 'default-jdk-headless' },
			{ program: 'mvn', arguments: ['-version'], package: 'maven' },
			{ program: 'cargo', arguments: ['--version'], package: 'cargo-web' },
			{ program: 'protoc', arguments: ['--version'], package: 'protobuf-compiler' },
		],
	},
	'kubernetes-api': {
		shows:
			'the Kubernetes API server creates, lists and watches 5,000 objects while each of three members is killed: no object is lost, and no event is duplicated',
		files: ['test/proofs/kubernetes.test.ts'],
		environment: { OBJECTS: '5000' },
	},
	'kubernetes-storage': {
		shows: 'the storage tests of k8s.io/apiserver: every case that passes on etcd 3.7.4 passes on quorate, in both placements',
		files: ['test/proofs/kubernetes-storage/storage.test.ts'],
		environment: {},
		programs: [GO],
	},
	'client-streams': {
		shows:
			"etcd's Go client stresses one connection with pings, small windows, thousands of cancellations and 60 kB of metadata: the connection is never dropped",
		files: ['test/proofs/streams/client-streams.test.ts'],
		environment: {},
		programs: [GO],
	},
	robustness: {
		shows:
			"etcd's robustness traffic runs on three members under kills, pauses, partitions, snapshots and defragmentation: etcd's checkers accept the history, and detect a planted error each",
		files: ['test/proofs/robustness/robustness.test.ts'],
		environment: {},
		inBothPlacements: true,
		programs: [GO],
	},
	'v3-random': {
		shows: '20,000 seeded random v3 requests get the same responses as from etcd: nested transactions, leases, compactions, hashes',
		files: ['test/clients/v3-random.test.ts'],
		environment: { REQUESTS: '20000', QUORATE_FLAGS: ' ' },
	},
	'v3-ranges': {
		shows:
			'10,000 seeded random ranges over many keys, with limits, sort orders, revisions and interleaved writes, get the same responses as from etcd',
		files: ['test/clients/v3-ranges.test.ts'],
		environment: { REQUESTS: '21000' },
	},
	'gateway-random': {
		shows:
			'10,000 seeded random requests to the JSON gateway, in varying JSON encodings, get the same responses as from etcd; also streams, WebSockets and server-sent events',
		files: ['test/clients/v3-gateway.test.ts'],
		environment: { REQUESTS: '10000', QUORATE_FLAGS: ' ' },
	},
	'v2-random': {
		shows: '30,000 seeded random v2 requests get the same responses as from etcd: TTLs, expiry, refreshes, watches with history, invalid parameters',
		files: ['test/clients/v2-random.test.ts', 'test/unit/server/v2/against-etcd.test.ts'],
		environment: { REQUESTS: '30000', QUORATE_FLAGS: ' ' },
	},
	'v2-auth-random': {
		shows: '2,000 seeded random changes to v2 users and roles, and requests by those users, get the same responses as from etcd',
		files: ['test/clients/v2-auth-random.test.ts'],
		environment: { REQUESTS: '2000' },
	},
	'v3-auth-random': {
		shows:
			'20,000 seeded random changes to users and roles, and requests by ten users, are authorized as in etcd, on three members that are killed and catch up by snapshot; all members end up identical',
		files: ['test/clients/v3-auth-random.test.ts'],
		environment: { REQUESTS: '20000', KILL_EVERY: '400' },
		inBothPlacements: true,
	},
	'auth-logins': {
		shows:
			'200 failed logins per second for 30 s, from one address and from forty: all are rejected, memory stays bounded, and the p99 of writes at most doubles',
		files: ['test/cluster/auth-logins.test.ts'],
		environment: { SECONDS: '30', RATIO_MAX: '2' },
	},
	discovery: {
		shows:
			'members discover each other with v2 and v3 tokens from quorate and from etcd, also when killed while waiting, and through TLS, passwords and a proxy',
		files: ['test/cluster/discovery.test.ts', 'test/cluster/discovery-secured.test.ts'],
		environment: {},
	},
	shutdown: {
		shows:
			'on graceful shutdown, a member responds to pending requests, transfers leadership and loses nothing; a SIGINT that is delivered twice counts once',
		files: ['test/cluster/shutdown.test.ts'],
		environment: {},
		inBothPlacements: true,
	},
	doctor: {
		shows:
			'quorate doctor reports each of 25 planted mistakes, in running clusters and in members that do not start, and reports nothing for healthy clusters',
		files: ['test/cluster/doctor.test.ts', 'test/unit/admin/doctor/*.test.ts'],
		environment: {},
	},
	'bad-input': {
		shows: 'invalid startup input is rejected in one line that names the option, the value and the rule, and no data is touched',
		files: ['test/cluster/bad-input.test.ts'],
		environment: {},
	},
	corruption: {
		shows: 'a member with an altered store is detected by the hash comparison, at a compaction, and before it serves',
		files: ['test/cluster/corruption.test.ts'],
		environment: {},
	},
	'unread-log': {
		shows: 'a member whose log output is blocked (unread pipe, unread socket, full disk) still serves requests and shuts down',
		files: ['test/cluster/unread-log.test.ts'],
		environment: {},
	},
	'proxy-watchers': {
		shows:
			"100,000 watchers of 1,000 keys on one proxy: each event reaches all its watchers within a second, and a watcher uses less memory than on etcd's proxy",
		files: ['test/proofs/proxy-watchers.test.ts'],
		environment: {},
		programs: [GO],
	},
	'proxy-model': {
		shows:
			'400 runs of random watchers on a proxy while its upstream streams break and history is compacted: each receives its own events exactly once',
		files: ['test/unit/proxy/watches.property.test.ts'],
		environment: { RUNS: '400' },
	},
	'watch-model': {
		shows: '40 runs of random watchers with random credit on one watch actor: each receives all its events exactly once, in order',
		files: ['test/unit/actors/watch/watch.property.test.ts'],
		environment: { RUNS: '40' },
	},
	'store-models': {
		shows: '15,000 random histories and queries: the stored key counts always match a full scan',
		files: ['test/unit/state/mvcc/key-counts.property.test.ts', 'test/unit/state/mvcc/etcd.test.ts'],
		environment: { RUNS: '15000' },
	},
	raft: {
		shows: 'random clusters of the pure Raft core preserve every invariant under faults',
		files: ['test/unit/raft/random-cluster.test.ts'],
		environment: { RAFT_SEEDS: '2000' },
	},
	simulator: {
		shows:
			'seeded clusters under every kind of fault: no wrong response, no unexplained exit, and no loss of liveness; 100 seeds give identical results when run twice',
		files: ['test/sim/sim.test.ts', 'test/sim/linearizability/*.test.ts'],
		environment: { SIM_SEEDS: '5000', SIM_TWICE: '100' },
	},
	'tuning-sim': {
		shows:
			'10 h of simulated time with --tuning=auto at 50 +- 40 ms and 2 % loss: no election; links that suddenly slow down cause one election, and none after that',
		files: ['test/sim/tuning.test.ts'],
		environment: { TUNING_SECONDS: '36000' },
	},
	'placement-sim': {
		shows:
			'in simulated time, a preferred member that restarts every 20 s receives at most one transfer in five minutes, and even load on three sites causes at most one move in ten minutes',
		files: ['test/sim/placement.test.ts'],
		environment: {},
	},
	'tuning-calm': {
		shows: 'three members with --tuning=auto agree on a short election timeout on localhost, and hold no election for 10 minutes',
		files: ['test/cluster/tuning.test.ts'],
		environment: { CALM_SECONDS: '600' },
	},
	canaries: {
		shows: 'the simulator catches every planted bug within its seed budget, using unmodified random plans',
		files: ['test/sim/canaries.test.ts'],
		environment: { SIM_SEARCH: '1' },
	},
	attacks: {
		shows:
			'each network attack runs for 60 s next to well-behaved clients: none of their requests fails, memory stays bounded, and the member serves large requests afterward',
		files: ['test/cluster/attacks.test.ts', 'test/cluster/hostile-clients.test.ts'],
		environment: { ATTACK_SECONDS: '60' },
	},
	'idle-scraped': {
		shows: 'an idle member whose metrics are scraped every second for a minute uses less than 2 % of a core',
		files: ['test/cluster/idle-scraped.test.ts'],
		environment: { SECONDS: '60', SHARE_MAX: '2' },
	},
	'dashboard-causes': {
		shows:
			"a link delayed by 80 ms, a disk slowed to 50 ms, a member that is down, a flooding client, a full store: within 10 s, every member's dashboard shows the cause first and names the culprit",
		files: ['test/cluster/dashboard-causes.test.ts'],
		environment: { NAMED_MS: '10000' },
	},
	'dashboard-red': {
		shows: 'the dashboard in Chromium; a paused follower turns red within 2 s',
		files: ['test/cluster/dashboard.test.ts'],
		environment: { RED_MS: '2000' },
	},
	'dashboard-20': {
		shows:
			'with twenty dashboards open, the p99 of writes at a constant rate stays within 5 % of the baseline (medians of five alternating runs each)',
		files: ['test/cluster/dashboard-pages.test.ts'],
		environment: { RUNS: '5', SECONDS: '20', RATIO_MAX: '1.05' },
	},
	'raft-coverage': {
		shows: 'transcripts, paper tests and the simulator together cover at least 95 % of the lines of src/raft; lists the uncovered lines',
		files: ['test/coverage/raft-coverage.test.ts'],
		environment: { COVERAGE_SEEDS: '150' },
	},
};
