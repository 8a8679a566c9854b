/** The closed loop beside etcd's, on one member and on three: ratios of the medians over all runs. */
import { type BenchOptions, parseRows } from '../load/options.ts';
import { type Measurement, spread } from '../load/report.ts';
import { measureRows, openSystems } from '../load/rows.ts';
import type { System } from '../load/systems.ts';
import type { Finding } from './finding.ts';

type Figure = (run: Measurement) => number;

const FIGURES = {
	throughput: { unit: 'ops/s', of: (run) => run.opsPerSecond },
	p50: { unit: 'us', of: (run) => run.p50 },
	p99: { unit: 'us', of: (run) => run.p99 },
	CPU: { unit: 'us a request', of: (run) => run.serverCpu ?? Number.NaN },
	written: { unit: 'KiB a request', of: (run) => run.writtenKiB ?? Number.NaN },
} as const satisfies Record<string, { readonly unit: string; readonly of: Figure }>;

type Bounds = { readonly [name in keyof typeof FIGURES]?: Finding['bound'] };

const FEW: Bounds = { throughput: { least: 1.1 }, p50: { most: 0.9 }, p99: { most: 1 }, written: { most: 2 } };
const READS: ReadonlyMap<string, Bounds> = new Map([
	['get@1', { p50: { most: 0.85 }, p99: { most: 1 } }],
	['get@100', { throughput: { least: 1.7 } }],
	['get@1000', { throughput: { least: 1.5 } }],
]);

/** Before anything counts: V8 has compiled a member's whole way of a write after some sixty thousand of them, and a lone writer takes his time for that. */
const WARM_UPS = [
	{ rows: 'put@100,get@100', runs: 1, seconds: 8 },
	{ rows: 'put@1+watch,put@1,get@1', runs: 1, seconds: 20 },
] as const;

function boundsOf(members: 1 | 3): ReadonlyMap<string, Bounds> {
	const many: Bounds = { throughput: { least: members === 1 ? 1.6 : 1.4 }, p99: { most: 0.7 }, CPU: { most: members === 1 ? 0.45 : 0.6 } };
	const few = ['put@1', 'put@10', 'put@1+watch', 'put@10+watch'].map((row) => [row, FEW] as const);
	return new Map([...few, ['put@100', many], ['put@1000', many], ...READS]);
}

export async function judgeLoads(members: 1 | 3, options: Pick<BenchOptions, 'runs' | 'seconds' | 'dataRoot'>): Promise<readonly Finding[]> {
	const bounds = boundsOf(members);
	const all: BenchOptions = {
		...options,
		members,
		rows: parseRows([...bounds.keys()].join(',')),
		warmupSeconds: 2,
		target: null,
		against: ['etcd'],
		seed: 1,
		keys: 10_000,
		valueBytes: 256,
		connections: 0,
		isBuilt: true,
	};
	const systems: System[] = [];
	try {
		await openSystems(all, systems);
		for (const warmUp of WARM_UPS) {
			await measureRows({ ...all, ...warmUp, rows: parseRows(warmUp.rows) }, systems);
		}
		const runs = await measureRows(all, systems);
		const ratios = [...bounds].flatMap(([row, each]) =>
			Object.entries(each).map(([name, bound]) => {
				const { unit, of } = FIGURES[name as keyof typeof FIGURES];
				const median = (system: string): number => spread(runs.filter((run) => run.row === row && run.system === system).map(of)).median;
				return { what: `${members} members, ${row}, ${name}`, ours: median('quorate'), theirs: median('etcd'), unit, bound };
			}),
		);
		return members === 1 ? [...ratios, memoryAfterLoad(runs)] : ratios;
	} finally {
		await Promise.all(systems.map((system) => system.stop()));
	}
}

function memoryAfterLoad(runs: readonly Measurement[]): Finding {
	const loaded = runs.filter(({ row, system }) => row.endsWith('@1000') && system === 'quorate');
	const ours = Math.max(...loaded.map(({ anonymousMiB }) => anonymousMiB ?? Number.NaN));
	return { what: 'memory after 1,000 clients', ours, theirs: null, unit: 'MiB', bound: { most: 250 } };
}
