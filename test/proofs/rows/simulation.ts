/** The long tests of the group `simulation`. */
import type { ProveGroup } from './row.ts';

export const SIMULATION: ProveGroup = {
	proves: 'the protocols and data structures keep their invariants in seeded runs',
	rows: {
		raft: {
			shows: 'random clusters of the pure Raft core preserve every invariant under faults',
			files: ['test/unit/raft/random-cluster.test.ts'],
			environment: { RAFT_SEEDS: '2000' },
			release: { minutes: 2, environment: { RAFT_SEEDS: '200' } },
		},
		simulator: {
			shows:
				'seeded clusters under every kind of fault: no wrong response, no unexplained exit, and no loss of liveness; 100 seeds give identical results when run twice',
			files: ['test/sim/sim.test.ts', 'test/sim/linearizability/*.test.ts'],
			environment: { SIM_SEEDS: '5000', SIM_TWICE: '100', SIM_FOCUSED: '200' },
			release: { minutes: 19.4, environment: { SIM_SEEDS: '150', SIM_TWICE: '10', SIM_FOCUSED: '10' } },
		},
		canaries: {
			shows: 'the simulator catches every planted bug within its seed budget, using random plans with the focus that the bug names',
			files: ['test/sim/canaries.test.ts'],
			environment: { SIM_SEARCH: '1' },
			release: { minutes: 31.4, isOptional: true },
		},
		models: {
			shows:
				'spin searches the models of promises, reads, membership changes and the store completely, and finds a counterexample without each condition',
			files: ['test/models/*.test.ts'],
			environment: {},
			release: { minutes: 12, isOptional: true },
		},
		'raft-coverage': {
			shows: 'transcripts, paper tests and the simulator together cover at least 95 % of the lines of src/raft; lists the uncovered lines',
			files: ['test/coverage/raft-coverage.test.ts'],
			environment: { COVERAGE_SEEDS: '150' },
			release: { minutes: 12.2, isOptional: true },
		},
		'tuning-sim': {
			shows:
				'10 h of simulated time with --tuning=auto at 50 +- 40 ms and 2 % loss: no election; links that suddenly slow down cause one election, and none after that',
			files: ['test/sim/tuning.test.ts'],
			environment: { TUNING_SECONDS: '36000' },
			release: { minutes: 0.8, isOptional: true, environment: { TUNING_SECONDS: '1800' } },
		},
		'placement-sim': {
			shows:
				'in simulated time, a preferred member that restarts every 20 s receives at most one transfer in five minutes, and even load on three sites causes at most one move in ten minutes',
			files: ['test/sim/placement.test.ts'],
			environment: {},
			release: { minutes: 3.3, isOptional: true },
		},
		'migration-simulation': {
			shows: 'simulated migrations with each fault at each call, and with random faults, never have two writable stores, and always end',
			files: ['test/unit/services/migration/simulation.test.ts'],
			environment: { SEEDS: '250' },
			release: { minutes: 1.6, isOptional: true, environment: { SEEDS: '25' } },
		},
		'store-models': {
			shows: '15,000 random histories and queries: the stored key counts always match a full scan',
			files: ['test/unit/state/mvcc/key-counts.property.test.ts', 'test/unit/state/mvcc/etcd.test.ts'],
			environment: { RUNS: '15000' },
			release: { minutes: 0.9, environment: { RUNS: '2000' } },
		},
		'watch-model': {
			shows: '40 runs of random watchers with random credit on one watch actor: each receives all its events exactly once, in order',
			files: ['test/unit/actors/watch/watch.property.test.ts'],
			environment: { RUNS: '40' },
			release: { minutes: 1.4 },
		},
		'proxy-model': {
			shows:
				'400 runs of random watchers on a proxy while its upstream streams break and history is compacted: each receives its own events exactly once',
			files: ['test/unit/proxy/watches.property.test.ts'],
			environment: { RUNS: '400' },
			release: { minutes: 0.2, environment: { RUNS: '60' } },
		},
		backpressure: {
			shows:
				'2,000 seeded sequences of message sizes, window updates and pauses on the HTTP/2 engine: all data arrives once the client resumes reading',
			files: ['test/unit/server/transport/http2/backpressure.property.test.ts'],
			environment: { RUNS: '2000' },
			release: { minutes: 1, isOptional: true, environment: { RUNS: '500' } },
		},
	},
};
