/** `npm run bench -- disk`: the Kubernetes mix on volumes with an IOPS limit. Writes the figures as JSON, and the latency over time as HTML. */

import { htmlPage } from '../../src/admin/ctl/bench/html-page.ts';
import { drawPlot, escapeText, evenTicks, logarithmicTicks } from '../../src/admin/ctl/bench/svg-plot.ts';
import { integer, keysOf, list, parseOptions, SET_UP, someOf, type Values } from '../harness/options.ts';
import { type Report, setUp } from '../harness/report.ts';
import { grouped, type Measurement } from '../harness/results.ts';
import { openSession } from '../harness/session.ts';
import { stepTable } from '../latency/report.ts';
import { CASES, type DiskCase } from './cases.ts';
import { type DiskRun, Subject } from './subject.ts';

const OPTIONS = {
	cases: someOf(keysOf(CASES), 'one-member'),
	systems: list('own,etcd', String, 'etcd or PLACEMENT[@CHECKOUT]; the ratios are those of the first to the others'),
	runs: integer(3, 1, 'alternating runs'),
	...SET_UP,
};

export async function benchDisk(args: readonly string[]): Promise<void> {
	const options = parseOptions('disk [options]     needs Linux, root, and 1 GB in /dev/shm for each member', OPTIONS, args);
	if (process.platform !== 'linux' || process.getuid?.() !== 0) {
		throw new Error('the disk benchmark must run as root on Linux, because it creates loop devices and cgroups');
	}
	const report = setUp('disk', options);
	for (const name of options.cases) {
		await runCase(name, options, report);
	}
	report.finish({ html: htmlOf(report.samples) });
}

async function runCase(name: keyof typeof CASES, { systems, runs, dataRoot }: Values<typeof OPTIONS>, report: Report): Promise<void> {
	const diskCase: DiskCase = CASES[name];
	const { members, limit, memoryBytes = null, history = 0, steps } = diskCase;
	const subjects: Subject[] = [];
	try {
		for (const system of systems) {
			report.progress.print(`${name}: aging the store of ${system}`);
			const subject = new Subject(await openSession({ system, dataRoot, members, volume: { memoryBytes } }));
			subjects.push(subject);
			await subject.prepare(history);
			if (limit !== null) {
				subject.throttle(limit);
			}
		}
		for (const [step, measure] of Object.entries(steps)) {
			await report.alternate({ step: `${name}: ${step}`, systems: subjects, runs }, (subject, run) => {
				report.progress.print(`${name}: ${step} on ${subject.name}, run ${run} of ${runs}`);
				return measure(subject);
			});
		}
	} finally {
		await Promise.all(subjects.map(({ session }) => session.close()));
	}
}

type Run = Measurement & DiskRun;

function htmlOf(samples: readonly Run[]): string {
	const sections = grouped(samples, ({ step }) => step).map(([step, runs]) => {
		const timed = runs.filter(({ timeline }) => timeline !== undefined);
		const plots = grouped(timed, ({ run }) => `Run ${run}`).map(([title, each]) => plotOf(title, each));
		return `<h2>${escapeText(step)}</h2><div class="plots">${plots.join('\n')}</div>${stepTable(runs, step)}`;
	});
	return htmlPage({ title: 'Throttled disks', body: `<h1>Throttled disks</h1>\n${sections.join('\n')}` });
}

function plotOf(title: string, runs: readonly Run[]): string {
	const points = runs.flatMap(({ timeline = [] }) => timeline);
	const latencies = points.map(([, milliseconds]) => milliseconds);
	return drawPlot({
		title,
		x: { title: 'seconds', isLogarithmic: false, ticks: evenTicks(0, Math.max(1, ...points.map(([second]) => second))) },
		y: { title: 'longest request of each second, ms', isLogarithmic: true, ticks: logarithmicTicks(latencies, String) },
		lines: runs.map(({ system, timeline = [] }, i) => ({ name: system, color: i % 3, dash: i < 3 ? 0 : 1, points: timeline })),
	});
}
