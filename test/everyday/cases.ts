/** Registers cases as tests, and prints the result of each as it ends. CASES is a regular expression that selects cases by their whole name. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { describeBystander, isNoWorse } from './bystander.ts';
import { describeSetup, MEBIBYTE, Servers, type Setup, UNLIMITED } from './servers.ts';
import { type Scenario, type Transfer, Trial } from './trial.ts';

export interface Case {
	readonly name: string;
	readonly setup: Setup;
	readonly scenario: Scenario;
	/**
	 * When etcd runs the scenario. By default it runs first. 'concurrently' suits cases that mostly wait for a slow link. 'if-blocked' is for a single
	 * Raft entry that may take longer to apply than the bystander's deadline: etcd runs only if the bystander has errors, which then fail the case
	 * unless the same kinds of calls fail on etcd.
	 */
	readonly etcd?: 'concurrently' | 'if-blocked' | 'never';
	readonly secondsMax?: number;
}

const SELECTED = new RegExp(`^(${process.env['CASES'] ?? '.*'})$`);
const UNLIMITED_WITH_AUTH: Setup = { ...UNLIMITED, hasAuth: true };
const SECONDS_MAX = 180;
/** Higher ratios are marked, but do not fail the test. */
const RATIO_MAX = 2;

/** The cases run in order, and share their servers and data. */
export function describeCases(title: string, cases: readonly Case[]): void {
	describe(title, { concurrency: 1 }, () => {
		const pair = new Pair();
		after(() => pair.destroy());
		for (const each of cases.filter(({ name }) => SELECTED.test(name))) {
			test(`${title}: ${each.name}`, () => pair.run(each));
		}
	});
}

class Pair {
	readonly #quorate = new Servers('quorate');
	readonly #etcd = new Servers('etcd');
	/** etcd always runs without a memory limit, so cases that differ only in quorate's setup share etcd's trial. */
	readonly #references = new Map<Scenario, Promise<Trial>>();

	async run(each: Case): Promise<void> {
		const started = performance.now();
		const pending = each.etcd === 'never' || each.etcd === 'if-blocked' ? null : this.#reference(each);
		if (each.etcd !== 'concurrently') {
			await pending;
		}
		const [trial, planned] = await Promise.all([play(this.#quorate, each), pending]);
		const isBlocked = each.etcd === 'if-blocked' && trial.bystanderProblems.length > 0;
		const reference = isBlocked ? await this.#reference(each) : planned;
		const isEtcdBlockedToo = isBlocked && reference !== null && isNoWorse(trial.bystanderResults, reference.bystanderResults);
		const problems = isEtcdBlockedToo ? trial.problems : allProblemsOf(trial);
		const isPassed = problems.length === 0;
		const seconds = ((performance.now() - started) / 1_000).toFixed(0);
		const line = `${isPassed ? 'ok' : 'FAILED'} ${each.name} (${describeSetup(each.setup)}; ${seconds} s): ${describeTrial(trial, reference)}`;
		console.log(`progress: ${line}\nfigure: ${line}`);
		assert.ok(isPassed, problems.join('\n'));
	}

	async destroy(): Promise<void> {
		await Promise.all([this.#quorate.destroy(), this.#etcd.destroy()]);
	}

	#reference(each: Case): Promise<Trial> {
		const setup = each.setup.hasAuth ? UNLIMITED_WITH_AUTH : UNLIMITED;
		const trial = this.#references.get(each.scenario) ?? play(this.#etcd, { ...each, setup });
		this.#references.set(each.scenario, trial);
		return trial;
	}
}

async function play(servers: Servers, { setup, scenario, secondsMax = SECONDS_MAX }: Case): Promise<Trial> {
	// The build must not count against the timeout of the case.
	await servers.build();
	const trial = await new Trial(servers).play(setup, scenario, secondsMax);
	// A member that has crashed may crash again on the same data, which would fail all later cases.
	if (servers.crashes().length > 0) {
		await servers.destroy();
	}
	return trial;
}

function allProblemsOf(trial: Trial): readonly string[] {
	return [...trial.problems, ...trial.bystanderProblems];
}

function describeTrial(trial: Trial, reference: Trial | null): string {
	const problems = allProblemsOf(trial);
	const parts = [
		...(problems.length === 0 ? ['0 errors, 0 reconnections'] : problems),
		...trial.transfers.flatMap((transfer) => describeTransfer(transfer, reference)),
		`bystander: ${describeBystander(trial.bystanderResults)}`,
		...(reference === null ? [] : [`bystander on etcd: ${describeBystander(reference.bystanderResults)}`]),
		`peak ${Math.round(trial.peakBytes / MEBIBYTE)} MiB`,
		...trial.notes,
		...(reference === null ? [] : allProblemsOf(reference)).map((problem) => `ON ETCD: ${problem}`),
	];
	return parts.join('; ').replaceAll(/\s+/g, ' ');
}

function describeTransfer({ label, seconds }: Transfer, reference: Trial | null): readonly string[] {
	if (seconds === null) {
		return [];
	}
	const time = `${label} ${seconds.toFixed(2)} s`;
	const etcdSeconds = reference?.transfers.find((each) => each.label === label)?.seconds ?? null;
	if (etcdSeconds === null) {
		return [time];
	}
	const ratio = seconds / etcdSeconds;
	return [`${time} = ${ratio.toFixed(2)} × etcd${ratio > RATIO_MAX ? ' SLOW' : ''}`];
}
