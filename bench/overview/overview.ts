/**
 * `npm run bench -- latency` without arguments: the latency of lone requests at the leader and at a follower, for several RTTs between the
 * members, and the pause at a failover. All systems run at the same time and are measured in turns.
 */

import { isEtcdBuilt } from '../../test/support/from-etcd/etcd-from-go.ts';
import { isBuilt } from '../../test/support/processes/built.ts';
import { Progress } from '../harness/progress.ts';
import { setUp } from '../harness/report.ts';
import { type OverviewOptions, parseOverviewOptions } from './options.ts';
import { describeOverview, drawOverview, type Sample } from './report.ts';
import { Subject } from './subject.ts';

interface Step {
	readonly title: string;
	run(subject: Subject): Promise<readonly Sample[]>;
}

export async function benchOverview(args: readonly string[]): Promise<void> {
	const options = parseOverviewOptions(args);
	const systems = options.systems ?? [...(isEtcdBuilt() ? ['etcd'] : []), 'own', 'single'];
	const resolved = { ...options, systems, noBuild: options.noBuild || isBuilt() };
	const report = setUp('overview', resolved);
	const samples = await measure(systems, options);
	report.save({ samples });
	console.log(`\n${describeOverview(samples, systems)}\n`);
	console.log(`${options.members} members on this machine. --placement own gives each actor a thread, and single uses one thread in total.`);
	if (options.systems === null && !systems.includes('etcd')) {
		console.log('To build etcd and compare with it, run: npm run bench -- latency --systems etcd,own,single');
	}
	report.finish({ svg: drawOverview(samples, systems) });
}

async function measure(systems: readonly string[], options: OverviewOptions): Promise<readonly Sample[]> {
	const progress = new Progress(process.stderr);
	const subjects: Subject[] = [];
	const samples: Sample[] = [];
	try {
		for (const system of systems) {
			progress.show(0, `starting ${system}`);
			subjects.push(await Subject.start(system, options));
		}
		const turns = stepsOf(options).flatMap((step) => subjects.map((subject) => ({ step, subject })));
		for (const [i, { step, subject }] of turns.entries()) {
			progress.show(i / turns.length, `${subject.system}: ${step.title}`);
			samples.push(...(await step.run(subject)));
		}
		progress.print('');
		return samples;
	} finally {
		await Promise.all(subjects.map((subject) => subject.session.close()));
	}
}

/** The failovers come last, because a restarted member has lost its optimized code. */
function stepsOf({ rtts, requests, runs, kills }: OverviewOptions): readonly Step[] {
	const run = rtts.flatMap((rtt) =>
		requests.map((name): Step => ({ title: `${name} at ${rtt} ms RTT`, run: (subject) => subject.measure(name, rtt) })),
	);
	return [
		{ title: 'warm-up', run: (subject) => subject.warmUp().then(() => []) },
		...Array.from({ length: runs }, () => run).flat(),
		...(kills > 0 ? [{ title: 'failover', run: (subject: Subject) => subject.failOver(Math.min(...rtts)) }] : []),
	];
}
