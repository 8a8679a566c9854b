/** The cases of `bench -- conditions`. */
import type { Shape } from '../../test/support/network/packet-network.ts';
import { requireCpuLimits } from '../../test/support/processes/cpu-limits.ts';
import { CASES as DISK_CASES } from '../disk/cases.ts';
import { age, compacting, mixFor, SLOW, throttled, USUAL } from '../disk/mix.ts';
import { cutOff, KILL } from '../leadership/failover.ts';
import type { Case } from '../runner/case.ts';
import { leaderFails } from '../runner/failover.ts';
import { compacted, getBesideWriters, load, onDisk, onLinks, requests, restarted, warmKeys } from '../runner/steps.ts';
import { COMPARED, RELEASES } from '../runner/systems.ts';
import { publishedOrdinaryCase } from '../suite/ordinary.ts';
import { cachedAndEvicted } from './evicted-wal.ts';
import { catchUp, healPartition, NEARBY, SHORT_LOG } from './faults.ts';
import { onSlowCores, SLOW_LOADS, warmEveryWorker } from './slow-cores.ts';

const BUILDS = ['own', 'old-own', 'mixed-own', 'single', 'old-single', 'mixed-single'] as const;
const NETWORK = { members: 3, hasPackets: true };
const DISTANT: Shape = { roundTrip: 20 };
const JITTERY: Shape = { roundTrip: 80, jitter: 20 };
const CUT = onLinks(NEARBY, leaderFails(cutOff(NEARBY)));
const FAST_DISK = {
	systems: ['etcd', ...RELEASES],
	steps: { 'full-mix': load('mix@full', 5), 'lone-writer': compacted(load('put@1', 3, 1)) },
} as const;

export const CASES = {
	ordinary: publishedOrdinaryCase(),
	loss: {
		...NETWORK,
		systems: COMPARED,
		prepare: load('mix@full', 10),
		steps: {
			'5%': compacted(onLinks({ ...NEARBY, loss: 0.05 }, load('mix@100/s', 15))),
			'1%': onLinks({ ...NEARBY, loss: 0.01 }, load('mix@100/s', 10)),
		},
	},
	'no-loss': {
		...NETWORK,
		systems: BUILDS,
		prepare: warmKeys(4),
		steps: {
			'2ms': onLinks(NEARBY, requests('all', { mode: 'put-or-get', rate: 200 }, 3)),
			// Only a quiet connection waits for delayed ACKs, which can cause needless retransmissions.
			'2ms-quiet': onLinks(NEARBY, requests('all', { mode: 'put', rate: 10 }, 3)),
			'80ms': onLinks(JITTERY, requests('all', { mode: 'put-or-get', rate: 200 }, 4)),
			'2ms-catch-up': catchUp({ kind: 'entries', megabytes: 5, link: NEARBY }),
			'80ms-catch-up': catchUp({ kind: 'entries', megabytes: 5, link: JITTERY }),
		},
	},
	'thin-entries': thin('entries'),
	'thin-snapshot': thin('snapshot'),
	'thin-entries-tls-lan': withTlsAndLan(thin('entries')),
	'thin-snapshot-tls-lan': withTlsAndLan(thin('snapshot')),
	failover: { ...NETWORK, systems: ['etcd', ...RELEASES], prepare: warmKeys(1), steps: { kill: onLinks(NEARBY, leaderFails(KILL)) } },
	'lost-machine': { ...NETWORK, systems: COMPARED, prepare: warmKeys(1), steps: { auto: CUT } },
	partition: { ...NETWORK, systems: RELEASES, isConcurrent: true, steps: { heal: healPartition } },
	distance: {
		...NETWORK,
		systems: COMPARED,
		prepare: warmKeys(6),
		steps: {
			'follower-put': onLinks(DISTANT, requests('follower', { mode: 'put', clients: 1 }, 1.5)),
			'follower-get': onLinks(DISTANT, requests('follower', { mode: 'get', clients: 1 }, 1.5)),
			'leader-put': onLinks(DISTANT, requests('leader', { mode: 'put', clients: 1 }, 1.5)),
			'leader-renew': onLinks(DISTANT, requests('leader', { mode: 'renew', clients: 1 }, 1.5)),
			'nearby-leader-put': onLinks(NEARBY, requests('leader', { mode: 'put', clients: 1 }, 3)),
		},
	},
	'disk-reads': {
		systems: COMPARED,
		volume: { hasLatency: true },
		prepare: warmKeys(3),
		steps: { '2ms': onDisk(2, getBesideWriters), '8ms': onDisk(8, getBesideWriters) },
	},
	'disk-mix': {
		systems: COMPARED,
		volume: { hasLatency: true },
		prepare: load('mix@full', 6),
		steps: { '2ms': compacted(onDisk(2, load('mix@500/s', 10))) },
	},
	'disk-evicted': {
		systems: RELEASES,
		volume: { hasLatency: true },
		prepare: load('mix@full', 6),
		steps: { '2ms': onDisk(2, cachedAndEvicted(load('mix@500/s', 10))) },
	},
	iops: {
		systems: COMPARED,
		volume: {},
		prepare: age({ rate: 500, seconds: 15 }),
		steps: { busy: throttled(USUAL, compacting({ rate: 500 }, { seconds: 15, cycles: 1 })), quiet: throttled(SLOW, mixFor({ rate: 10 }, 30)) },
	},
	'few-iops': { ...DISK_CASES['one-member'], systems: COMPARED },
	'fast-one': { ...FAST_DISK, prepare: load('mix@full', 6) },
	'fast-three': { ...FAST_DISK, members: 3, hasTls: true, prepare: load('mix@full', 10) },
	moderate: {
		members: 3,
		hasTls: true,
		systems: COMPARED,
		prepare: load('mix@full', 10),
		steps: { mix: compacted(load('mix@500/s', 10)), restart: restarted(load('mix@300/s', 10, 0)) },
	},
	values: { systems: COMPARED, steps: { get: load('get@100', 3, 1.5), 'large-put': compacted(load('large-put@4', 3)) } },
	cores: {
		systems: ['single', 'own/1', 'own/2', 'own/4', 'own/8'],
		checkMachine: requireCpuLimits,
		prepare: warmEveryWorker,
		steps: { puts: compacted(onSlowCores(SLOW_LOADS.puts)), gets: onSlowCores(SLOW_LOADS.gets), mix: compacted(onSlowCores(SLOW_LOADS.mix)) },
	},
} as const satisfies Readonly<Record<string, Case>>;
export type CaseName = keyof typeof CASES;

function thin(kind: 'entries' | 'snapshot'): Case {
	const link = (megabits: number): Shape => ({ ...NEARBY, megabits });
	const steps = {
		'1mbit': catchUp({ kind, megabytes: 3, link: link(1) }),
		'2mbit': catchUp({ kind, megabytes: 5, link: link(2) }),
		...(kind === 'entries' && { '2mbit-burst': catchUp({ kind: 'burst', megabytes: 5, link: link(2) }) }),
		'20mbit': catchUp({ kind, megabytes: 25, link: link(20) }),
	};
	return { ...NETWORK, systems: ['own', 'single'], isConcurrent: true, flags: kind === 'snapshot' ? SHORT_LOG : [], steps };
}

function withTlsAndLan(each: Case): Case {
	return { ...each, hasTls: true, flags: [...(each.flags ?? []), '--tuning=lan'] };
}
