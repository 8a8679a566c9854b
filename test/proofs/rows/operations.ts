/** The long tests of the group `operations`. */

import { GO } from '../../runner/setup.ts';
import { type ProveGroup, withParts } from './row.ts';

const CC = { program: 'cc', arguments: ['--version'], package: 'gcc' };

export const OPERATIONS: ProveGroup = {
	proves: 'clusters can be founded, changed, diagnosed and stopped, also on a faulty network',
	rows: {
		membership: {
			shows:
				"members, including the leader, are added, promoted, moved, removed and swapped under load: no acknowledged write is lost, and errors match etcd's",
			files: ['test/cluster/members/membership.test.ts', 'test/proofs/member-swap.test.ts'],
			environment: { WRITERS: '64', PUTS: '5000', PUTS_PER_SECOND: '0' },
			inBothPlacements: true,
			release: { minutes: 2.2, placement: 'own', environment: { PUTS: '1000' } },
		},
		'lost-disks': {
			shows: 'a minority of three or five voters loses its disks: no order of booting loses a write, also over reverse connections or by discovery',
			files: ['test/cluster/members/lost-disks.test.ts'],
			environment: {},
			inBothPlacements: true,
			release: { minutes: 12, isOptional: true, placement: 'own' },
		},
		'member-replace': {
			shows:
				'three members are replaced under load with one command each, even when machines are slow, are killed or return too early: no acknowledged write is lost; also joining with tokens and certificates',
			files: ['test/proofs/member-replace.test.ts', 'test/cluster/members/join-token.test.ts'],
			environment: { WRITERS: '64', PUTS: '1000', PUTS_PER_SECOND: '500' },
			inBothPlacements: true,
			release: { minutes: 2.5, placement: 'own', environment: { PUTS: '300' } },
		},
		'moved-machines': {
			shows: 'as in etcd, members take part from new addresses and behind a one-way firewall, also with TLS, and a follower on a reverted disk exits',
			files: ['test/proofs/moved-machines.test.ts'],
			environment: {},
			programs: [GO],
			inBothPlacements: true,
			release: { minutes: 2.5, placement: 'own' },
		},
		'cloned-machines': {
			shows:
				'a clone that is restarted in a loop stays out across partitions and restarts: no lock is granted twice, and no write is lost. Needs root',
			files: ['test/proofs/cloned-machines.test.ts'],
			environment: { QUORATE_DIST: '1' },
			inBothPlacements: true,
			release: { minutes: 6, placement: 'own' },
		},
		discovery: {
			shows:
				'members discover each other with v2 and v3 tokens from quorate and from etcd, also when killed while waiting, and through TLS, passwords and a proxy',
			files: ['test/cluster/members/discovery.test.ts', 'test/cluster/members/discovery-secured.test.ts'],
			environment: {},
			release: { minutes: 0.9, isOptional: true },
		},
		statefulset: {
			shows:
				'pods with --statefulset, on a mock of the Kubernetes API: founding, scaling, stopping, lost volumes, a lost ConfigMap, recovery and restore',
			files: ['test/cluster/members/statefulset.test.ts', 'test/proofs/hung-pod.test.ts'],
			environment: {},
			inBothPlacements: true,
			release: { minutes: 4.6, isOptional: true, placement: 'own' },
		},
		'leader-priority': {
			shows: 'leadership follows --leader-priority, stays after move-leader, and leaves a member that has a slow disk, stops or is removed',
			files: ['test/cluster/consensus/leader-priority.test.ts'],
			environment: {},
			inBothPlacements: true,
			release: { minutes: 0.7, placement: 'own' },
		},
		'tuning-calm': {
			shows: 'three members with --tuning=auto agree on a short election timeout on localhost, and hold no election for 10 minutes',
			files: ['test/cluster/consensus/tuning.test.ts'],
			environment: { CALM_SECONDS: '600' },
			release: { minutes: 1, isOptional: true, environment: { CALM_SECONDS: '30' } },
		},
		'tuning-rollout': {
			shows: 'a rolling upgrade with default options, and the downgrade from the shortest tuned timeout, fails no write, read or lease renewal',
			files: ['test/cluster/consensus/tuning-rollout.test.ts'],
			environment: {},
			inBothPlacements: true,
			release: { minutes: 1.5, isOptional: true, placement: 'own' },
		},
		'threaded-starts': {
			shows: '200 starts with one thread per actor and four API workers, each followed immediately by large puts, gets and watches: no crash',
			files: ['test/cluster/daemon/threaded-starts.test.ts'],
			environment: { STARTS: '200' },
			release: { minutes: 1.6, isOptional: true, environment: { STARTS: '15' } },
		},
		shutdown: {
			shows:
				'on graceful shutdown, a member responds to pending requests, transfers leadership and loses nothing; a SIGINT that is delivered twice counts once',
			files: ['test/cluster/daemon/shutdown.test.ts'],
			environment: {},
			inBothPlacements: true,
			release: { minutes: 0.9 },
		},
		'leader-stops': {
			shows:
				"etcd's Go client has no failed put and no ended watch in 20 stops of the leader, also behind the gRPC proxy, 20 stops of a follower, and 20 runs of move-leader",
			files: ['test/proofs/leader-stops/leader-stops.test.ts'],
			environment: { ROUNDS: '20' },
			programs: [GO],
			inBothPlacements: true,
			release: { minutes: 1.5, placement: 'own', environment: { ROUNDS: '5' }, isOptional: true },
		},
		'bad-input': {
			shows: 'invalid startup input is rejected in one line that names the option, the value and the rule, and no data is touched',
			files: ['test/cluster/daemon/bad-input.test.ts'],
			environment: {},
			release: { minutes: 0.1 },
		},
		'unread-log': {
			shows: 'a member whose log output is blocked (unread pipe, unread socket, full disk) still serves requests and shuts down',
			files: ['test/cluster/daemon/unread-log.test.ts'],
			environment: {},
			release: { minutes: 0.1 },
		},
		doctor: {
			shows:
				'quorate doctor reports each of 25 planted mistakes, in running clusters and in members that do not start, and reports nothing for healthy clusters',
			files: ['test/cluster/monitoring/doctor.test.ts', 'test/unit/admin/doctor/*.test.ts'],
			environment: {},
			release: { minutes: 1.2 },
		},
		dashboard: {
			shows:
				'the dashboard in Chromium names the cause of a slow link, a slow disk, a member that is down, a flood and a full store; reports how soon; twenty open dashboards all get updates',
			...withParts({
				'dashboard-causes': ['test/cluster/monitoring/dashboard-causes.test.ts'],
				'dashboard-red': ['test/cluster/monitoring/dashboard.test.ts'],
				'dashboard-20': ['test/cluster/monitoring/dashboard-pages.test.ts'],
			}),
			environment: {},
			release: { minutes: 1.8, isOptional: true },
		},
		'key-browser': {
			shows:
				"the dashboard's Keys view equals the store after random writes, compactions and restarts; with 100,000 keys and 500 changes per second it pages to the last key within bounded memory, and reports how long keystrokes take",
			files: ['test/cluster/key-browser/random.test.ts', 'test/cluster/key-browser/busy-prefix.test.ts'],
			environment: { ROUNDS: '60', KEYS: '100000', BUSY_SECONDS: '30' },
			release: { minutes: 2.5, isOptional: true },
		},
		'dashboard-figures': {
			shows:
				'gRPC, JSON and v2 clients count and time their own requests across restarts: the Load view and top agree with them within 20%, and name the same slowest request and busiest prefix',
			files: ['test/cluster/monitoring/request-figures.test.ts', 'test/cluster/monitoring/dashboard-figures.test.ts'],
			environment: { READINGS: '30' },
			inBothPlacements: true,
			release: { minutes: 2.5, isOptional: true, placement: 'own' },
		},
		dns: {
			shows:
				'DNS fails for five minutes under load: no link is dropped, no election starts, and no request fails; without DNS, members also reconnect, send snapshots, verify certificates and stop cleanly. Needs root',
			...withParts({
				'dns-outage': ['test/proofs/network/dns-outage.test.ts'],
				'dns-redial': ['test/proofs/network/dns-redial.test.ts', 'test/proofs/network/thread-pool.test.ts'],
			}),
			environment: { SOAK_SECONDS: '600' },
			inBothPlacements: true,
			release: { minutes: 3, isOptional: true, placement: 'own', environment: { SOAK_SECONDS: '60' } },
		},
		listeners: {
			shows:
				'every listener of the member, the proxy and the gateway on 0.0.0.0 serves IPv4 and IPv6, and starts on a machine without IPv6. Needs root',
			files: ['test/proofs/network/listeners.test.ts'],
			environment: {},
			inBothPlacements: true,
			programs: [CC],
			release: { minutes: 0.3, placement: 'own' },
		},
		'tcp-options': {
			shows:
				"sockets have etcd's keepalive, Raft streams have a low minimum RTO unless the operator has set one, and members work if the options are forbidden. Needs root and Linux 6.15",
			files: ['test/proofs/network/tcp-options.test.ts'],
			environment: {},
			inBothPlacements: true,
			programs: [CC],
			release: { minutes: 0.3, placement: 'own' },
		},
		'idle-watches': {
			shows: 'idle watches of any age get their next event after an outage of 20 s, directly and through each proxy. Needs root',
			files: ['test/proofs/network/idle-watches.test.ts'],
			environment: {},
			inBothPlacements: true,
			release: { minutes: 1.7, placement: 'own' },
		},
		'link-diagnosis': {
			shows:
				'the dashboard and doctor name a lossy link and a member that is short of CPU, and blame nothing in a healthy cluster for ten minutes. Needs root and an idle machine',
			files: ['test/proofs/network/diagnosis.test.ts'],
			environment: { CAUSES: 'lossy-link,cpu,none', HEALTHY_SECONDS: '600' },
			inBothPlacements: true,
			programs: [CC],
			release: { minutes: 2, placement: 'own', environment: { HEALTHY_SECONDS: '40' } },
		},
		'thread-loads': {
			shows: "with lists, gets, TLS handshakes, puts, watch fan-out and no load, each thread reports the kernel's figures within ten points",
			files: ['test/proofs/threads/loads.test.ts'],
			environment: {},
			inBothPlacements: true,
			programs: [GO],
			release: { minutes: 2, placement: 'own', isOptional: true },
		},
		bottlenecks: {
			shows:
				'with each thread limited to a tenth of a core, doctor, top and the dashboard name the saturated actor, and their advice raises the throughput by half. Needs root and an idle machine',
			files: ['test/proofs/threads/bottlenecks.test.ts'],
			environment: {},
			programs: [GO],
			release: { minutes: 6, isOptional: true },
		},
		'healthy-threads': {
			shows: 'ten minutes of a moderate load, with a restart of the leader, cause no finding about threads. Needs an idle machine',
			files: ['test/proofs/threads/healthy.test.ts'],
			environment: { HEALTHY_SECONDS: '600' },
			inBothPlacements: true,
			programs: [GO],
			release: { minutes: 2, placement: 'own', environment: { HEALTHY_SECONDS: '90' }, isOptional: true },
		},
		diagnosis: {
			shows:
				'for each cause of trouble, the first finding of the dashboard and of doctor names the cause and the member, and none is left after the repair. CAUSES selects some. Needs root and an idle machine',
			files: ['test/proofs/network/diagnosis.test.ts'],
			environment: { QUORATE_DIST: '1' },
			inBothPlacements: true,
			programs: [CC, GO],
			release: { minutes: 8, isOptional: true, placement: 'own' },
		},
		'bench-installed': {
			shows:
				'quorate bench works from a packed install without Go, on quorate and etcd 3.4 and 3.7, with mutual TLS and a user limited to one prefix',
			files: ['test/proofs/bench/installed.test.ts'],
			environment: { QUORATE_DIST: '1' },
			inBothPlacements: true,
			programs: [GO],
			release: { minutes: 2, isOptional: true, placement: 'own' },
		},
		'bench-accuracy': {
			shows:
				"the medians of quorate bench agree with etcd's Go client at 2 and 20 ms RTT, and it finds an injected pause, RTT and fsync delay. Needs root and an idle machine",
			files: ['test/proofs/bench/accuracy.test.ts'],
			environment: { QUORATE_DIST: '1' },
			programs: [CC, GO],
			release: { minutes: 3.5, isOptional: true, placement: 'own' },
		},
		'bench-compare': {
			shows:
				'with emulated cores, quorate bench --compare reports the gain of four API workers over one and names that setting, and it finds no difference between unchanged runs. Needs root and an idle machine',
			files: ['test/proofs/bench/compare.test.ts'],
			environment: { QUORATE_DIST: '1' },
			release: { minutes: 5.5, isOptional: true, placement: 'own' },
		},
		'bench-faults': {
			shows: 'after signals, failed members, a lost lease or a nearly full quota, quorate bench reports what happened, and leaves no key',
			files: ['test/proofs/bench/faults.test.ts'],
			environment: { QUORATE_DIST: '1' },
			inBothPlacements: true,
			release: { minutes: 3, isOptional: true, placement: 'own' },
		},
		resets: {
			shows:
				'ten resets of all peer traffic for 150 ms do not depose the leader, and ten killed leaders are replaced before the election timeout. Needs root',
			files: ['test/proofs/network/resets.test.ts'],
			environment: { ROUNDS: '10' },
			inBothPlacements: true,
			release: { minutes: 0.5, placement: 'own', environment: { ROUNDS: '3' } },
		},
	},
};
