/** The command table for `bench`. */
import type { Command } from '../command.ts';
import { JSON_FLAG } from '../extras/arguments.ts';

export const BENCH_COMMANDS: readonly Command[] = [
	{
		name: 'bench',
		group: 'quorate',
		needsFullName: true,
		usage: '[options]',
		short: 'Measures the latency at each member of a running quorate or etcd cluster',
		long: `Measures the latency of puts, gets, lease renewals and watch events at each member of a running quorate or etcd cluster.
Prints a table, and writes a JSON file and an HTML page with charts.

It writes one new key for each member, attached to a lease, so that the keys disappear even if the command is killed.
The history of these keys takes at most 5 % of the quota, and remains until the cluster's next compaction.

Exit codes: 0 success, 1 the run failed or ended early, 2 no connection, 3 requests failed or a member was not measured,
5 interrupted, 128 a bad option value.`,
		examples: `quorate bench --endpoints http://10.0.0.1:2379 --output before
quorate bench --endpoints http://10.0.0.1:2379 --compare before.json
quorate bench --endpoints http://10.0.0.1:2379 --step-until 50ms`,
		flags: [
			{ name: 'compare', type: 'string', help: 'JSON file of an earlier run, to show beside this one' },
			{ name: 'duration', type: 'duration', default: '30s', help: 'how long to measure; with --step-until, each step takes 10s unless this is set' },
			JSON_FLAG,
			{ name: 'output', type: 'string', help: 'write NAME.json and NAME.html (default: a new name in the current directory)' },
			{ name: 'prefix', type: 'string', default: '/', help: 'the keys are written below PREFIXquorate-bench-RANDOM/' },
			{ name: 'rate', type: 'int', default: '20', help: 'requests per second of each kind at each member' },
			{ name: 'step-until', type: 'duration', help: 'double the rate in steps, until a p99 exceeds this latency' },
			{ name: 'value-size', type: 'size', default: '256', help: 'size of each value, such as 256 or 4KiB' },
		],
		load: async () => (await import('./bench.ts')).bench,
	},
];
