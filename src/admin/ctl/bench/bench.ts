/** `quorate bench`: measures the latency at each member of a running cluster, prints the result, and writes it as JSON and as a page with charts. */
import { writeFileSync } from 'node:fs';
import { showBytes } from '../../../base/text/quantities.ts';
import { untilSignal } from '../../../clients/signals.ts';
import { titleIn } from '../../../status/member-title.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { escapeControls } from '../display-bytes.ts';
import { chartPage } from './chart.ts';
import { breakdownOf, describeBreakdown, productOf } from './diagnosis.ts';
import { BLIND_HISTORY_BYTES_MAX } from './footprint.ts';
import { findMembers, leaderOf, type Member, type MemberState, readStates } from './members.ts';
import { type Options, readOptions } from './options.ts';
import { disturbancesOf, reportLines } from './report.ts';
import { type MemberResult, RESULT_FORMAT, type Result } from './result.ts';
import { Run } from './run.ts';

interface Measured {
	readonly startedAt: string;
	readonly members: readonly Member[];
	readonly run: Run;
	readonly notes: readonly string[];
}

/** Requests failed, or a member was not measured. `doctor` has the same code for checks that could not run. */
const EXIT_INCOMPLETE = 3;
const ROLES: readonly MemberResult['role'][] = ['leader', 'follower', 'member', 'learner'];

export async function bench(context: Context): Promise<void> {
	const { session, out } = context;
	const options = readOptions(context);
	const startedAt = `${new Date().toISOString().slice(0, 19)}Z`;
	const notes: string[] = [];
	const note = (text: string): void => void notes.push(text);
	const warn = (line: string): void => context.warn(escapeControls(line));
	const members = await findMembers(session, options.prefix, note);
	const states = await readStates(members);
	for (const text of quotaNotes(states)) {
		note(text);
	}
	warn(`Members: ${members.map(({ name, link }) => `${name} ${link === null ? 'not reached' : `at ${link.url}`}`).join(', ')}`);
	const interrupt = untilSignal();
	const run = new Run(members, options, { interrupt, warn, note });
	await run.measure(states).finally(() => Promise.all(members.map(({ link }) => link?.session.close())));
	const ending = interrupt.aborted ? 'it was interrupted' : run.failure;
	if (run.steps.length > 0) {
		const result = resultOf({ startedAt, members, run, notes: ending === null ? notes : [`The run ended early: ${ending}.`, ...notes] }, options);
		const json = JSON.stringify(result, null, 2);
		out.lines(options.isJson ? [json] : reportLines(result, options.earlier));
		writeFileSync(`${options.output}.json`, `${json}\n`);
		writeFileSync(`${options.output}.html`, chartPage(result, options.earlier));
		warn(`Wrote ${options.output}.json and ${options.output}.html`);
	}
	if (ending !== null) {
		throw new Failure(interrupt.aborted ? EXIT.interrupted : EXIT.error, `the run ended early: ${ending}`);
	}
	// Errors are an expected way for a higher step to miss its limit.
	if (members.some(({ link }) => link === null) || run.steps[0]?.rows.some(({ max }) => max === null)) {
		throw new Failure(EXIT_INCOMPLETE, '');
	}
}

function quotaNotes(states: readonly MemberState[]): readonly string[] {
	if (states.every(({ storeBytes }) => storeBytes === null)) {
		return [`The size of the store could not be read, so the history of this run was limited to ${showBytes(BLIND_HISTORY_BYTES_MAX)}.`];
	}
	return states.every(({ quotaBytes }) => quotaBytes === null) ? ['The quota could not be read, so the default quota was assumed.'] : [];
}

function resultOf({ startedAt, members, run, notes }: Measured, { prefix, valueBytes, limitMilliseconds }: Options): Result {
	const { steps, states } = run;
	const [before = [], after = []] = states;
	const [leader, lastLeader] = [leaderOf(before), leaderOf(states.at(-1) ?? [])];
	const listed = members
		.map(({ id, name, isLearner, link }): MemberResult => {
			const role = isLearner ? 'learner' : leader === null ? 'member' : id === leader ? 'leader' : 'follower';
			return { id, name, role, url: link?.url ?? null };
		})
		.sort((a, b) => ROLES.indexOf(a.role) - ROLES.indexOf(b.role) || a.name.localeCompare(b.name));
	const voters = members.filter(({ isLearner }) => !isLearner);
	const [step] = steps;
	const isComplete = members.every(({ isListed }) => isListed);
	const breakdown = step === undefined || leader === null || !isComplete ? null : breakdownOf({ step, voters, leader, states: [before, after] });
	const hasMoved = leader !== null && lastLeader !== null && lastLeader !== leader;
	const findings = [
		...(hasMoved ? [`The leader changed from ${titleIn(listed, leader)} to ${titleIn(listed, lastLeader)} during the run.`] : []),
		...steps.flatMap((each) => disturbancesOf(each, listed)),
		...describeBreakdown(breakdown, step),
	];
	return {
		format: RESULT_FORMAT,
		startedAt,
		product: productOf(before),
		prefix,
		valueBytes,
		limitMilliseconds,
		members: listed,
		steps,
		breakdown,
		notes: [...notes, ...findings],
	};
}
