/** The cases of the suite. A case defines a cluster per system, and the sequence of loads that it gets in each run. */
import type { Figure } from '../harness/sample.ts';
import { CONNECTIONS, MANY_CONNECTIONS } from '../harness/session.ts';

/** Each placement is followed by the same placement of the baseline, which is an older checkout. */
export const SYSTEMS = ['etcd', 'own', 'baseline-own', 'single', 'baseline'] as const;
export type SystemName = (typeof SYSTEMS)[number];

export interface Step {
	readonly name: string;
	/** In the syntax of `npm run bench -- load`. THIRD stands for a third of the rate that etcd reached in the step `full` of the same run. */
	readonly load: string;
	/** Both in seconds. */
	readonly warmup: number;
	readonly seconds: number;
	/** An untimed preparation. `compact` drops the history of earlier loads, which is longer on a faster system. */
	readonly before?: 'restart' | 'compact';
	readonly during?: 'kill-leader' | 'start-kube-apiserver';
}

export interface Case {
	readonly name: string;
	readonly title: string;
	readonly members: number;
	readonly hasTls: boolean;
	readonly systems: readonly SystemName[];
	readonly connections: number;
	/** The seconds for which each load runs once before the first run. If null, every run gets a new cluster instead. */
	readonly warmUp: Readonly<Record<string, number>> | null;
	/** Additional flags for `own`. */
	readonly ownFlags: string;
	/** If true, the case runs only if --cases names it. */
	readonly isOptional: boolean;
	readonly steps: readonly Step[];
}

const DEFAULTS = { members: 1, hasTls: false, connections: CONNECTIONS, systems: SYSTEMS, ownFlags: '', isOptional: false };
const SECURED = { ...DEFAULTS, members: 3, hasTls: true };
const WORKERS = { ...DEFAULTS, ownFlags: '--api-workers 8', isOptional: true };
const FULL = { name: 'full', load: 'mix@full', warmup: 0.3, seconds: 5 };
const THIRD: Step = { name: 'third', load: 'mix@THIRD/s', warmup: 0.3, seconds: 10, before: 'compact' };
const PUT_100 = { name: 'put-100', load: 'put@100', warmup: 0.2, seconds: 3 };
const PUT_1 = { name: 'put-1', load: 'put@1', warmup: 0.2, seconds: 3 };
const KUBE: Step = {
	name: 'kube',
	load: 'pod-updates@500/s',
	warmup: 0,
	seconds: 60,
	during: 'start-kube-apiserver',
};

export const CASES: readonly Case[] = [
	{ ...DEFAULTS, name: 'mix-one', title: 'The Kubernetes mix, one member', warmUp: { 'mix@full': 8 }, steps: [FULL, THIRD, KUBE] },
	{ ...SECURED, name: 'mix-three', title: 'The Kubernetes mix, three members with mutual TLS', warmUp: { 'mix@full': 15 }, steps: [FULL, THIRD] },
	{
		...SECURED,
		name: 'start',
		title: 'The mix at 300 requests per second after a restart, three members with mutual TLS',
		warmUp: {},
		steps: afterRestart('mix@300/s'),
	},
	{
		...DEFAULTS,
		name: 'start-idle',
		title: '300 puts per second after a restart, one member with a small store',
		warmUp: {},
		steps: afterRestart('put@300/s'),
	},
	{
		...DEFAULTS,
		name: 'one',
		title: 'Puts, one member',
		warmUp: { 'put@100': 4, 'put@1+watch': 3 },
		steps: [PUT_100, PUT_1, { ...PUT_1, name: 'put-1-watch', load: 'put@1+watch' }],
	},
	{ ...DEFAULTS, name: 'three', title: 'Puts, three members', members: 3, warmUp: { 'put@100': 10, 'put@1': 3 }, steps: [PUT_100, PUT_1] },
	{
		...WORKERS,
		name: 'workers',
		title: 'Puts and gets with eight API workers',
		systems: ['own', 'single'],
		connections: MANY_CONNECTIONS,
		warmUp: { 'put@1000': 8, 'get@1000': 5 },
		steps: [
			{ name: 'put', load: 'put@1000', warmup: 0.2, seconds: 3 },
			{ name: 'get', load: 'get@1000', warmup: 0.2, seconds: 3 },
		],
	},
	{ ...WORKERS, name: 'workers-mix', title: 'The mix with eight API workers', systems: ['own'], warmUp: { 'mix@full': 8 }, steps: [FULL] },
	{
		...DEFAULTS,
		name: 'values',
		title: 'Cached reads, cold reads and large values, one member',
		warmUp: null,
		steps: [
			{ name: 'get', load: 'get@100', warmup: 1.5, seconds: 3 },
			{ name: 'cold-get', load: 'cold-get@100', warmup: 0.1, seconds: 1 },
			{ name: 'large-put', load: 'large-put@4', warmup: 0.5, seconds: 3 },
			{ name: 'large-get', load: 'large-get@4', warmup: 0.2, seconds: 3 },
		],
	},
	{
		...DEFAULTS,
		name: 'fail-over',
		title: 'Failover with the default election timeout, three members',
		members: 3,
		warmUp: null,
		steps: [{ name: 'kill', load: 'put@200/s', warmup: 0.3, seconds: 3, during: 'kill-leader' }],
	},
];

/** The figures of a step that are compared with the baseline. */
export function figuresOf({ load, during }: Step): readonly Figure[] {
	if (during !== undefined) {
		return [during === 'kill-leader' ? 'longestGap' : 'ready'];
	}
	if (load.startsWith('mix')) {
		const pace: Figure = load.endsWith('/s') ? 'writeP50' : 'throughput';
		return [pace, 'writeP99', 'getP99', 'eventP50', 'eventP99', 'list', 'cpu', 'memory'];
	}
	if (load.endsWith('/s')) {
		return ['writeP50', 'writeP99', 'cpu'];
	}
	return ['throughput', 'writeP99', 'getP99', 'cpu', 'written'];
}

function afterRestart(load: string): readonly Step[] {
	return [
		{ name: 'first', load, warmup: 0, seconds: 10, before: 'restart' },
		{ name: 'later', load, warmup: 0, seconds: 5 },
	];
}
