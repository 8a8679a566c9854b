/**
 * `npm run bench -- conditions`: compares this build with etcd and the last release on real networks and disks, and emulates more
 * cores. Each case has its own result file.
 */
import { copyFileSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { ETCD_VERSION } from '../../test/support/from-etcd/etcd-from-go.ts';
import { LAST_RELEASE, releaseFolder } from '../../test/support/members/releases.ts';
import { integer, keysOf, list, number, oneOf, parseOptions, SET_UP, someOf, text, type Values } from '../harness/options.ts';
import { type Report, resultPath, setUp } from '../harness/report.ts';
import type { Measured } from '../harness/results.ts';
import { sum } from '../harness/sample.ts';
import { openSession, type Session, secondsOf } from '../harness/session.ts';
import { CASES, type Case, type CaseName, COMPARED, SYSTEMS, type System } from './cases.ts';
import type { Step } from './steps.ts';
import { describeStep } from './table.ts';

const RECORDED_RUNS_MIN = 3;
const STEPS = [...new Set(Object.values(CASES).flatMap(({ steps }) => Object.keys(steps)))];
const OPTIONS = {
	cases: someOf(keysOf(CASES)),
	steps: list(null, oneOf(STEPS), `any of ${STEPS.join(', ')} (all)`),
	systems: list(null, oneOf(SYSTEMS), `any of ${SYSTEMS.join(', ')} (those of the case)`),
	runs: integer(RECORDED_RUNS_MIN, 1, 'alternating runs'),
	baseline: text('DIR', null, 'the built checkout for old and mixed (the last release, built from the git history)'),
	scale: number(1, 0.01, 'multiplies durations and backlogs; use less than 1 only for a smoke test'),
	...SET_UP,
};
type Options = Values<typeof OPTIONS>;

/** The last complete measurement of a case. */
export function recordOf(name: CaseName): string {
	return resultPath(`conditions/${name}`);
}

export async function benchConditions(args: readonly string[]): Promise<void> {
	const options = parseOptions('conditions [options]     needs Linux, root, gcc and ip', OPTIONS, args);
	if (process.platform !== 'linux' || process.getuid?.() !== 0) {
		throw new Error('this benchmark must run as root on Linux, because it creates network namespaces, loop devices and cgroups');
	}
	const names = options.cases.filter((name) => stepsOf(CASES[name], options).length > 0);
	if (names.length === 0) {
		throw new Error(`--steps must name a step of ${options.cases.join(', ')}, got ${options.steps}`);
	}
	for (const each of names.map((name): Case => CASES[name])) {
		each.checkMachine?.();
	}
	for (const [i, name] of names.entries()) {
		const report = setUp(`conditions-${name}`, { ...options, noBuild: options.noBuild || i > 0 });
		report.save({ etcd: ETCD_VERSION });
		report.progress.print(`${name} took ${Math.round(await secondsOf(() => runCase(name, options, report)))} s`);
		report.finish();
		if (isComplete(CASES[name], options, report)) {
			mkdirSync(dirname(recordOf(name)), { recursive: true });
			copyFileSync(report.path, recordOf(name));
			console.log(`recorded in ${recordOf(name)}`);
		}
	}
}

function stepsOf(each: Case, { steps }: Options): readonly (readonly [string, Step])[] {
	return Object.entries(each.steps).filter(([name]) => steps?.includes(name) ?? true);
}

function isComplete({ steps, compared = COMPARED }: Case, { scale, runs }: Options, { samples }: Report): boolean {
	const hasAllRuns = (name: System): boolean => samples.filter(({ system }) => system === name).length === runs * Object.keys(steps).length;
	return scale === 1 && runs >= RECORDED_RUNS_MIN && compared.every(hasAllRuns);
}

/** A run that fails is reported, and its cluster is replaced for the next run. */
async function runCase(name: CaseName, options: Options, report: Report): Promise<void> {
	const each: Case = CASES[name];
	const systems = options.systems ?? each.systems;
	const sessions = new Map<System, Session>();
	const failures: string[] = [];
	const attempts = systems.length * (1 + stepsOf(each, options).length * options.runs);
	let done = 0;
	const attempt = async (system: System, what: string, work: (session: Session) => Promise<unknown>): Promise<void> => {
		report.progress.show(done / attempts, `${what} on ${system}`);
		try {
			let session = sessions.get(system);
			if (session === undefined) {
				session = await open(each, system, options);
				sessions.set(system, session);
				await each.prepare?.(session, options.scale);
			}
			await work(session);
			await session.settle();
		} catch (error) {
			failures.push(`${what} on ${system}: ${error}`);
			report.progress.print(`FAILED ${failures.at(-1)}`);
			process.exitCode = 1;
			await sessions.get(system)?.close();
			sessions.delete(system);
		}
		done++;
	};
	for (const system of systems) {
		await attempt(system, `the start of ${name}`, async () => {});
	}
	const groups = each.isConcurrent ? [systems] : systems.map((system) => [system]);
	for (const [title, body] of stepsOf(each, options)) {
		const step = `${name}/${title}`;
		for (let run = 1; run <= options.runs; run++) {
			const record = async (session: Session) => report.samples.push({ step, system: session.name, run, ...(await measure(session, body, options)) });
			for (const group of groups) {
				await Promise.all(group.map((system) => attempt(system, `${step}, run ${run}`, record)));
			}
		}
		report.progress.print(describeStep(report, step, systems, each.compared?.[0]));
		report.save({ failures });
	}
	await Promise.all([...sessions.values()].map((session) => session.close()));
}

async function open(each: Case, name: System, { baseline, dataRoot }: Options): Promise<Session> {
	const [build = '', workers] = name.split('/');
	const [placement = '', release] = build.split('-').reverse();
	const flags = name === 'etcd' ? [] : [...(each.flags ?? []), ...(workers === undefined ? [] : [`--api-workers=${workers}`])];
	const system = release === undefined ? placement : `${placement}@${baseline ?? (await releaseFolder(LAST_RELEASE))}`;
	const member = (index: number) => ({ flags, system: release === 'mixed' && index === 0 ? placement : system });
	return openSession({ ...each, name, system, dataRoot, member });
}

async function measure(session: Session, step: Step, { scale }: Options): Promise<Measured> {
	const { cluster, member: first } = session;
	const leader = await cluster.leader();
	if (session.name.startsWith('mixed') && leader !== first) {
		await leader.call('maintenance/transfer-leadership', { targetID: (await first.status()).header.member_id });
	}
	await session.connect();
	const readTerm = async (): Promise<number> => (await (await cluster.leader()).client.status()).raftTerm;
	const term = await readTerm();
	const measured = await step(session, scale);
	const counts = { failures: sum(Object.values(measured.errors ?? {})), elections: (await readTerm()) - term };
	return { ...measured, figures: { ...measured.figures, ...counts } };
}
