/** The entry point of `npm run bench`. bench/README.md explains the commands and their output. */
import { benchIdle } from './cases/idle.ts';
import { benchJobs } from './cases/jobs.ts';
import { benchLoad } from './cases/load.ts';
import { benchMillionKeys } from './cases/million-keys.ts';
import { benchTargets } from './cases/targets.ts';
import { benchAuth, benchThroughput } from './cases/throughput.ts';
import { benchWatches } from './cases/watch.ts';
import { benchConditions } from './conditions/command.ts';
import { benchDisk } from './disk/command.ts';
import { benchFigures } from './figures/command.ts';
import { compareFiles } from './harness/compare.ts';
import { benchLeaderLatency, benchRates } from './latency/leader-latency.ts';
import { benchCases } from './leadership/command.ts';
import { benchOverview } from './overview/overview.ts';
import { benchScale } from './scale/scale-command.ts';
import { benchSuite } from './suite/suite-command.ts';
import { benchSweep } from './sweep/sweep.ts';

const COMMANDS = [
	{ name: 'suite', run: benchSuite, about: 'regressions against the last release' },
	{ name: 'conditions', run: benchConditions, about: 'real packet loss, thin links, partitions, slow and fast disks, and more cores (emulated)' },
	{ name: 'load', run: benchLoad, about: 'single loads: the Kubernetes mix, puts and gets' },
	{ name: 'scale', run: benchScale, about: 'stores of 8 and 30 GB of Kubernetes objects' },
	{ name: 'disk', run: benchDisk, about: 'the Kubernetes mix on disks with an IOPS limit' },
	{ name: 'latency', run: benchOverview, about: 'requests at the leader and at a follower, and a failover, in three minutes' },
	{ name: 'rates', run: benchRates, about: 'latency at constant rates and with slow links, in two hours' },
	{ name: 'leadership', run: benchCases, about: 'failover, slow disks, leader placement and read replicas, against fixed bounds' },
	{ name: 'leader-latency', run: benchLeaderLatency, about: 'an alias: latency without options, leadership with --cases, otherwise rates' },
	{ name: 'targets', run: benchTargets, about: 'startup, idle CPU, compactions, dashboards, large lists and large stores' },
	{ name: 'jobs', run: benchJobs, about: 'lists, counts, snapshots and leases' },
	{ name: 'watch', run: benchWatches, about: 'event delivery to many watchers' },
	{ name: 'million-keys', run: benchMillionKeys, about: 'a store of a million keys' },
	{ name: 'idle', run: benchIdle, about: 'the memory of an empty member' },
	{ name: 'auth', run: benchAuth, about: 'the cost of access control' },
	{ name: 'sweep', run: benchSweep, about: 'the best placement and worker counts for this machine' },
	{ name: 'compare', run: compareFiles, about: 'the significant differences between two result files' },
	{ name: 'figures', run: benchFigures, about: 'writes the recorded figures into the pages; --measure records them again' },
];

const args = process.argv.slice(2);
const command = COMMANDS.find(({ name }) => name === args[0]);
if (command === undefined && args.includes('--help')) {
	console.log(COMMANDS.map(({ name, about }) => `npm run bench -- ${name.padEnd(16)}${about}`).join('\n'));
}
try {
	await (command === undefined ? benchThroughput(args) : command.run(args.slice(1)));
} catch (error) {
	console.error(error instanceof Error ? error.message : error);
	process.exitCode = 1;
}
