/** Runs one case of the suite. In each run, it executes all steps on one system after another. */

import { measureWithLoad, type SampleWithLoad } from '../harness/machine-load.ts';
import { samplesOf } from '../harness/results.ts';
import { openSession, type Session } from '../harness/session.ts';
import type { Case, Step, SystemName } from './cases.ts';
import { timeKubeApiserver } from './kube-apiserver.ts';
import type { Recorded } from './results.ts';

export interface RunOptions {
	readonly runs: number;
	readonly seed: number;
	readonly scale: number;
	readonly dataRoot: string;
	/** Paths of the baseline checkout and of the kube-apiserver binary. */
	readonly baseline: string | null;
	readonly kubeApiserver: string | null;
}

/** The results of one system in one run. */
export interface SystemRun {
	readonly system: SystemName;
	readonly run: number;
	readonly samples: readonly Recorded[];
	/** The reason why the run ended early, or null if it completed. */
	readonly failure: string | null;
}

/** A put that was forwarded to the killed leader never gets a response. */
const FAIL_OVER_TIMEOUT_SECONDS = 0.5;

/** Clusters stay up between their runs, so that one long warm-up serves all of them. A cluster that fails is replaced for the next run. */
export async function runCase(each: Case, options: RunOptions, onSystemRun: (systemRun: SystemRun) => void): Promise<void> {
	const { scale, baseline, kubeApiserver } = options;
	const sessions = new Map<SystemName, Session>();
	const samples: Recorded[] = [];
	const runSystem = async (system: SystemName, run: number): Promise<void> => {
		let session = sessions.get(system);
		if (session === undefined) {
			const programs = {
				etcd: 'etcd',
				own: `own ${each.ownFlags}`,
				single: 'single',
				'baseline-own': `own@${baseline}`,
				baseline: `single@${baseline}`,
			};
			session = await openSession({ ...options, ...each, name: system, system: programs[system], seed: options.seed + 1_000 * run });
			sessions.set(system, session);
			for (const [load, seconds] of Object.entries(each.warmUp ?? {})) {
				await session.measure(load, { warmup: 0, seconds: seconds * scale });
			}
		}
		const isRun = ({ during }: Step) => during !== 'start-kube-apiserver' || kubeApiserver;
		for (const step of each.steps.filter(isRun)) {
			const load = step.load.replace('THIRD', () => String(thirdOfEtcd(samples, each, run)));
			const sample = await runStep(session, { ...step, load, warmup: step.warmup * scale, seconds: step.seconds * scale }, kubeApiserver);
			samples.push({ step: `${each.name}/${step.name}`, system, run, ...sample });
		}
	};
	try {
		for (let run = 1; run <= options.runs; run++) {
			for (const system of systemsOf(each, options)) {
				const known = samples.length;
				const failure = await runSystem(system, run).then(() => null, String);
				if (failure !== null || each.warmUp === null) {
					await sessions.get(system)?.close();
					sessions.delete(system);
				}
				await sessions.get(system)?.settle();
				onSystemRun({ system, run, samples: samples.slice(known), failure });
			}
		}
	} finally {
		await Promise.all([...sessions.values()].map((session) => session.close()));
	}
}

export function systemsOf({ systems }: Case, { baseline }: RunOptions): readonly SystemName[] {
	return systems.filter((system) => !system.startsWith('baseline') || baseline !== null);
}

function thirdOfEtcd(samples: readonly Recorded[], { name }: Case, run: number): number {
	const full = samplesOf({ samples }, { step: `${name}/full`, system: 'etcd' }).find((sample) => sample.run === run);
	if (full?.figures.throughput === undefined) {
		throw new Error("etcd's highest rate was not measured in this run");
	}
	return Math.ceil(full.figures.throughput / 3);
}

async function runStep(session: Session, step: Step, kubeApiserver: string | null): Promise<SampleWithLoad> {
	const { load, warmup, seconds } = step;
	const { cluster, driver } = session;
	await session.fill(load);
	if (step.before === 'restart') {
		await session.restart();
	} else if (step.before === 'compact') {
		await driver.run({ mode: 'compact', timeout: 60 });
	}
	if (step.during === 'kill-leader') {
		const leader = await session.connect();
		await session.connect(cluster.endpoints.filter((endpoint) => endpoint !== leader));
		return session.measure(
			load,
			{ warmup, seconds, timeout: FAIL_OVER_TIMEOUT_SECONDS },
			() => void cluster.member(cluster.endpoints.indexOf(leader)).kill(),
		);
	}
	if (step.during === 'start-kube-apiserver' && kubeApiserver !== null) {
		const [sample, ready] = await Promise.all([
			session.measure(load, { warmup, seconds }),
			timeKubeApiserver(kubeApiserver, session).finally(() => driver.stopLoad()),
		]);
		return { ...sample, figures: { ...sample.figures, ready } };
	}
	return measureWithLoad(session, load, { warmup, seconds });
}
