/** Command-line options of `npm run bench`. */
import { parseArgs } from 'node:util';
import { type EtcdName, parseEtcd } from './etcd.ts';

export const MODES = ['put', 'get', 'get-serializable', 'mixed'] as const;
export type Mode = (typeof MODES)[number];
const WATCHED = '+watch';

export interface Row {
	readonly mode: Mode;
	readonly clients: number;
	/** Whether a watcher of all keys runs during the load. */
	readonly isWatched: boolean;
}

export interface BenchOptions {
	readonly rows: readonly Row[];
	readonly runs: number;
	readonly seconds: number;
	readonly warmupSeconds: number;
	readonly members: number;
	/** The host:port of each running server to measure, or null to start quorate. */
	readonly target: readonly string[] | null;
	readonly against: readonly EtcdName[];
	readonly seed: number;
	readonly keys: number;
	readonly valueBytes: number;
	/** 0 means one connection per client, up to 100. */
	readonly connections: number;
	readonly isBuilt: boolean;
	/** The parent of the data directories. It selects the disk to measure. */
	readonly dataRoot: string;
}

export const HELP = `npm run bench -- suite --help     every figure of docs/reference/performance.md
npm run bench -- load --help      the stock Go client: the Kubernetes mix, puts and gets
npm run bench -- scale --help     stores of 8 and 30 GB of Kubernetes objects
npm run bench -- watch --help     event delivery to many watchers
npm run bench -- million-keys --help   a store of a million keys
npm run bench -- auth --help    the cost of access control
npm run bench -- leader-latency --help  latency at constant rates, slow links, fail-over
npm run bench -- compare A.json B.json  the significant differences between two results
npm run bench -- sweep --help   the best placement and worker counts for this machine
npm run bench -- targets --help  performance targets, most of them relative to etcd
npm run bench -- [options]
  --target URL[,URL]   measure running servers; default: start quorate
  --members N          members to start, 1 or 3 (1)
  --against NAME[,..]  also measure etcd in alternating runs, and print ratios: etcd (the latest, built from its Go module), etcd-3.4 (Debian's)
  --rows LIST          such as put@1,get@100,mixed@1000; modes: ${MODES.join(', ')}; put@1+watch: with a watcher of all keys
  --runs N             runs per row and system (5)
  --seconds S          measured time of a run (3), after --warmup S (1)
  --keys N             size of the key space (10000), --value-bytes N (256)
  --connections N      connections that the clients share (0: one per client, at most 100)
  --seed N             seed for keys, values and the mix (random, printed)
  --data-root DIR      parent of the data directories, which selects the disk to measure (.prove/bench)
  --no-build           use the existing dist/`;

/** Throws an Error with a message for the user if an option is invalid. */
export function parseOptions(args: readonly string[]): BenchOptions | 'help' {
	const text = { type: 'string' } as const;
	const { values } = parseArgs({
		args: [...args],
		options: {
			target: text,
			members: text,
			against: text,
			rows: text,
			runs: text,
			seconds: text,
			warmup: text,
			keys: text,
			'value-bytes': text,
			connections: text,
			seed: text,
			'data-root': text,
			'no-build': { type: 'boolean' },
			help: { type: 'boolean' },
		},
	});
	if (values.help === true) {
		return 'help';
	}
	const members = numberAtLeast('--members', values.members ?? '1', 1);
	if (members !== 1 && members !== 3) {
		throw new Error(`--members must be 1 or 3, got ${members}`);
	}
	return {
		rows: parseRows(values.rows ?? MODES.flatMap((mode) => [1, 10, 100, 1000].map((clients) => `${mode}@${clients}`)).join(',')),
		runs: numberAtLeast('--runs', values.runs ?? '5', 1),
		seconds: numberAtLeast('--seconds', values.seconds ?? '3', 0.1),
		warmupSeconds: numberAtLeast('--warmup', values.warmup ?? '1', 0),
		members,
		target: values.target === undefined ? null : values.target.split(',').map(hostAndPort),
		against: values.against === undefined ? [] : values.against.split(',').map(parseEtcd),
		seed: values.seed === undefined ? Math.floor(Math.random() * 2 ** 31) : numberAtLeast('--seed', values.seed, 0),
		keys: numberAtLeast('--keys', values.keys ?? '10000', 1),
		valueBytes: numberAtLeast('--value-bytes', values['value-bytes'] ?? '256', 1),
		connections: numberAtLeast('--connections', values.connections ?? '0', 0),
		isBuilt: values['no-build'] === true,
		dataRoot: values['data-root'] ?? '.prove/bench',
	};
}

export function rowName({ mode, clients, isWatched }: Row): string {
	return `${mode}@${clients}${isWatched ? WATCHED : ''}`;
}

function parseRows(list: string): readonly Row[] {
	return list.split(',').map((name) => {
		const isWatched = name.endsWith(WATCHED);
		const [modeName, count] = (isWatched ? name.slice(0, -WATCHED.length) : name).split('@');
		const mode = MODES.find((known) => known === modeName);
		if (mode === undefined || count === undefined) {
			throw new Error(`--rows must be MODE@CLIENTS with one of the modes ${MODES.join(', ')}, got ${name}`);
		}
		return { mode, clients: numberAtLeast('--rows', count, 1), isWatched };
	});
}

export function numberAtLeast(option: string, value: string, min: number): number {
	const number = Number(value);
	if (!Number.isFinite(number) || number < min) {
		throw new Error(`${option} must be a number of at least ${min}, got ${value}`);
	}
	return number;
}

function hostAndPort(target: string): string {
	if (!URL.canParse(target) || !target.startsWith('http://')) {
		throw new Error(`--target must start with http://, got ${target}`);
	}
	return new URL(target).host;
}
