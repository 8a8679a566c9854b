/** Decides which files `npm run test:unit`, `npm test` and `npm run prove -- extended` run, and with which --placement. */
import { globSync, readFileSync } from 'node:fs';
import type { Group } from './run-files.ts';

const UNIT_SUITES = ['paper', 'transcripts', 'robustness', 'unit'];
/** In run order: first the suites that find the most in the least time, then the slow ones, and last the fastest, so that all cores finish together. */
const SUITES = ['tidy', 'types', 'sim', 'cluster', 'clients', 'crash', 'compat', ...UNIT_SUITES];
/** The unit tier leaves to `npm test` the randomized searches, and the tests with whole stores, backups, packages, peer links or other programs. */
const SLOW_UNITS =
	/\.property\.|\/(random-cluster|simulation|log-model|recovery|snapshot)\.test|\/(storage\/(lmdb|store|etcd)|backups|peers|packaging)\//;
const STARTS_PROGRAMS = /from '(node:child_process|.*\/support\/(member|run|quorate-ctl|child-process|bucket-server)\.ts)'/;

/** The files that do not fit into the five minutes of `npm test`. */
const EXTENDED = [
	'clients/api-pages',
	'clients/behind-haproxy',
	'clients/classic-guide',
	'clients/client-page',
	'clients/ctl-processes',
	'clients/etcd-commands',
	'clients/from-etcd-page',
	'clients/joined-*',
	'clients/member-changes',
	'clients/metrics',
	'clients/operator-pages',
	'clients/proxy-etcdctl',
	'clients/python-etcd3-auth',
	'clients/quota',
	'clients/recipes-pages',
	'clients/recovery-page',
	'clients/restore-pages',
	'clients/security-page',
	'clients/snapshot-etcd',
	'clients/soak/client-soak',
	'clients/tls-clients',
	'clients/v2-auth',
	'clients/v2-auth-random',
	'clients/v2-endpoints',
	'clients/v2-redirect',
	'clients/v3-auth-random',
	'clients/v3-ranges',
	'clients/v3-watch-tools',
	'cluster/abandoned-forwards',
	'cluster/abandoned-writes',
	'cluster/access-changes',
	'cluster/access-joining',
	'cluster/access-jwt-streams',
	'cluster/access-lagging',
	'cluster/access-matrix',
	'cluster/attacks',
	'cluster/auth-expired',
	'cluster/auth-jwt',
	'cluster/auth-logins',
	'cluster/auth-revoke',
	'cluster/auth-routes',
	'cluster/auto-compaction',
	'cluster/backup-*',
	'cluster/backups',
	'cluster/backups-after-restore',
	'cluster/beside-etcd',
	'cluster/ca-rotation',
	'cluster/client-certificates',
	'cluster/client-secured',
	'cluster/compression',
	'cluster/corruption',
	'cluster/ctl-*',
	'cluster/dashboard',
	'cluster/dashboard-causes',
	'cluster/dashboard-certificate',
	'cluster/defragment',
	'cluster/different-imports',
	'cluster/discovery',
	'cluster/discovery-*',
	'cluster/disk-faults',
	'cluster/doctor',
	'cluster/erratic-watchers',
	'cluster/everyday',
	'cluster/failover',
	'cluster/follower-snapshot',
	'cluster/force-new-cluster',
	'cluster/full-disk',
	'cluster/hostile-clients',
	'cluster/http2-over-tls',
	'cluster/idle-scraped',
	'cluster/import',
	'cluster/join-token',
	'cluster/kill-member',
	'cluster/large-revisions',
	'cluster/large-values',
	'cluster/leader-priority',
	'cluster/learner-endpoints',
	'cluster/lease-expiry',
	'cluster/login-bursts',
	'cluster/many-keys',
	'cluster/memory-resize',
	'cluster/migration',
	'cluster/migration-cutover',
	'cluster/migration-load',
	'cluster/migration-operations',
	'cluster/migration-recovery',
	'cluster/mirror',
	'cluster/mirror-restore',
	'cluster/mounted-directory',
	'cluster/moved-member',
	'cluster/pinned-history',
	'cluster/pitr-slow-wal',
	'cluster/plain-to-tls',
	'cluster/pprof',
	'cluster/process-limits',
	'cluster/prometheus',
	'cluster/proxy-restore',
	'cluster/proxy-resumption',
	'cluster/read-replica',
	'cluster/recover',
	'cluster/renaming',
	'cluster/run-as-root',
	'cluster/shutdown',
	'cluster/signals',
	'cluster/slow-lists',
	'cluster/snapshot-resume',
	'cluster/space',
	'cluster/stalled-disk',
	'cluster/startup-files',
	'cluster/statefulset',
	'cluster/swapped-directory',
	'cluster/system-cas',
	'cluster/systemd',
	'cluster/tenants',
	'cluster/testing-library',
	'cluster/threaded-starts',
	'cluster/trial',
	'cluster/tuning',
	'cluster/v2-anonymous-access',
	'cluster/v2-expiry',
	'cluster/v2-long-polls',
	'cluster/v2-modules',
	'cluster/v2-rewrites',
	'cluster/v2-routing-default',
	'cluster/v2-watch',
	'cluster/void-entries',
	'cluster/wal-dir',
	'cluster/watch-guarantees',
	'cluster/watch-restore',
	'cluster/write-bursts',
	'compat/backup-format-1',
	'compat/failover',
	'compat/first-release',
	'compat/rolling',
	'compat/upgrades-page',
	'crash/byte-flips',
	'crash/free-list',
	'crash/kill-storage',
	'crash/large-transactions',
	'crash/power-cuts',
	'unit/services/backups/targets',
	'unit/storage/lmdb/addon',
];

/** One file for each feature whose messages cross threads. These files run with `own`, and the extended tests repeat them with `single`. */
const THREADED = [
	'clients/framing',
	'clients/metrics',
	'clients/v2-random',
	'clients/v3-random',
	'clients/v3-watch',
	'cluster/abandoned-writes',
	'cluster/access-changes',
	'cluster/access-lagging',
	'cluster/access-order',
	'cluster/access-streams',
	'cluster/acknowledged-writes',
	'cluster/attacks',
	'cluster/auth-passwords',
	'cluster/auth-revoke',
	'cluster/defragment',
	'cluster/failover',
	'cluster/full-disk',
	'cluster/hostile-clients',
	'cluster/kill-member',
	'cluster/leader-kill',
	'cluster/leader-pause',
	'cluster/lease-expiry',
	'cluster/migration-cutover',
	'cluster/partitions',
	'cluster/pinned-history',
	'cluster/pitr',
	'cluster/shutdown',
	'cluster/slow-lists',
	'cluster/snapshot-resume',
	'cluster/space',
	'cluster/swapped-directory',
	'cluster/tenants',
	'cluster/v2-watch',
	'cluster/watch',
];

const filesOf = (pattern: string): readonly string[] => globSync(`test/${pattern}.test.ts`).sort();
const EXTENDED_FILES = EXTENDED.flatMap(filesOf);
const THREADED_FILES = THREADED.flatMap(filesOf);
export const SUITE_FILES = SUITES.flatMap((suite) => filesOf(`${suite}/**/*`));

export function isUnit(file: string): boolean {
	return (
		UNIT_SUITES.some((suite) => file.startsWith(`test/${suite}/`)) && !SLOW_UNITS.test(file) && !STARTS_PROGRAMS.test(readFileSync(file, 'utf8'))
	);
}

export function isExtended(file: string): boolean {
	return EXTENDED_FILES.includes(file);
}

export function placementOf(files: readonly string[]): string {
	return process.env['TEST_PLACEMENT'] ?? (files.some((file) => THREADED_FILES.includes(file)) ? 'own' : 'single');
}

export function extendedGroups(): readonly Group[] {
	const repeated = process.env['TEST_PLACEMENT'] === undefined ? THREADED_FILES : [];
	return [
		...EXTENDED_FILES.map((file) => ({ files: [file], placement: placementOf([file]) })),
		...repeated.map((file) => ({ files: [file], placement: 'single' })),
	];
}

export function unmatchedPatterns(): readonly string[] {
	return [...EXTENDED, ...THREADED].filter((pattern) => filesOf(pattern).length === 0);
}
