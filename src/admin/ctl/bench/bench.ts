/** `quorate bench`: measures the latency at each member of a running cluster, prints the result, and writes it as JSON and as a page with charts. */
import { writeFileSync } from 'node:fs';
import { showBytes } from '../../../base/text/quantities.ts';
import { untilSignal } from '../../../clients/signals.ts';
import { titleIn } from '../../../status/member-title.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { escapeControls } from '../display-bytes.ts';
import { chartPage } from './chart.ts';
import { compare } from './comparison.ts';
import { breakdownOf, describeBreakdown, describeSaturation, productOf } from './diagnosis.ts';
import { BLIND_HISTORY_BYTES_MAX } from './footprint.ts';
import { findMembers, leaderOf, type Member, type MemberState, readStates } from './members.ts';
import { type Options, readOptions } from './options.ts';
import { disturbancesOf, reportLines } from './report.ts';
import { isLimitedByGenerator, type MemberResult, RESULT_FORMAT, type Result } from './result.ts';
import { Run } from './run.ts';
import { type Recorded, readSettings } from './settings.ts';

interface Measured {
	readonly startedAt: string;
	readonly members: readonly Member[];
	/** Keyed by the ID of the member. */
	readonly settings: ReadonlyMap<string, Recorded>;
	readonly run: Run;
	readonly notes: readonly string[];
}

/** Requests failed, a member was not measured, or the generator fell behind. `doctor` has the same code for checks that could not run. */
const EXIT_INCOMPLETE = 3;
const ROLES: readonly MemberResult['role'][] = ['leader', 'follower', 'member', 'proxy', 'learner'];

export async function bench(context: Context): Promise<void> {
	const { session, out } = context;
	const options = readOptions(context);
	const startedAt = `${new Date().toISOString().slice(0, 19)}Z`;
	const notes: string[] = [];
	const note = (text: string): void => void notes.push(text);
	const warn = (line: string): void => context.warn(escapeControls(line));
	const members = await findMembers(session, options.prefix, note);
	const states = await readStates(members);
	const settings = await readSettings(members, states);
	for (const text of quotaNotes(states)) {
		note(text);
	}
	warn(`Members: ${members.map(({ name, link }) => `${name} ${link === null ? 'not reached' : `at ${link.url}`}`).join(', ')}`);
	const interrupt = untilSignal();
	const run = new Run(members, options, { interrupt, warn, note });
	await run.measure(states).finally(() => Promise.all(members.map(({ link }) => link?.session.close())));
	const ending = interrupt.aborted ? 'it was interrupted' : run.failure;
	if (run.steps.length > 0) {
		const result = resultOf(
			{ startedAt, members, settings, run, notes: ending === null ? notes : [`The run ended early: ${ending}.`, ...notes] },
			options,
		);
		const json = JSON.stringify(result, null, 2);
		out.lines(options.isJson ? [json] : reportLines(result, options.earlier));
		writeFileSync(`${options.output}.json`, `${json}\n`);
		writeFileSync(`${options.output}.html`, chartPage(result, options.earlier));
		warn(`Wrote ${options.output}.json and ${options.output}.html`);
	}
	if (ending !== null) {
		throw new Failure(interrupt.aborted ? EXIT.interrupted : EXIT.error, `the run ended early: ${ending}`);
	}
	if (isLimitedByGenerator({ steps: run.steps, limitMilliseconds: options.limitMilliseconds })) {
		throw new Failure(EXIT_INCOMPLETE, 'the load generator fell behind, so this run does not describe the cluster');
	}
	if (options.earlier !== null && isLimitedByGenerator(options.earlier)) {
		throw new Failure(EXIT_INCOMPLETE, 'the load generator fell behind in the earlier run, so the comparison has no verdict');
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

function resultOf({ startedAt, members, settings, run, notes }: Measured, { prefix, valueBytes, load, limitMilliseconds, earlier }: Options): Result {
	const { steps, states, roundTrips } = run;
	const [before = [], after = []] = states;
	const [leader, lastLeader] = [leaderOf(before), leaderOf(states.at(-1) ?? [])];
	const listed = members
		.map((member): MemberResult => {
			const { id, name, link } = member;
			return { id, name, role: roleOf(member, leader), url: link?.url ?? null, settings: {}, hasAllSettings: false, ...settings.get(id) };
		})
		.sort((a, b) => ROLES.indexOf(a.role) - ROLES.indexOf(b.role) || a.name.localeCompare(b.name));
	const voters = members.filter(({ isLearner }) => !isLearner);
	const [step] = steps;
	const isExplained = step !== undefined && roundTrips !== null && listed[0]?.role === 'leader' && members.every(({ isListed }) => isListed);
	const breakdown = isExplained && leader !== null ? breakdownOf({ step, voters, leader, roundTrips, states: [before, after] }) : null;
	const figures = { product: productOf(before), prefix, valueBytes, load, limitMilliseconds, members: listed, steps, breakdown };
	const hasMoved = leader !== null && lastLeader !== null && lastLeader !== leader;
	const findings = [
		...(hasMoved ? [`The leader changed from ${titleIn(listed, leader)} to ${titleIn(listed, lastLeader)} during the run.`] : []),
		...steps.flatMap((each) => disturbancesOf(each, listed)),
		...(load.requests.includes('put') ? describeBreakdown(figures) : []),
		...describeSaturation([states.at(-2) ?? [], states.at(-1) ?? []], listed),
	];
	const result = {
		format: RESULT_FORMAT,
		startedAt,
		isReliable: !isLimitedByGenerator(figures),
		...figures,
		notes: [...notes, ...findings],
	} as const;
	return { ...result, comparison: earlier === null ? null : compare(result, earlier) };
}

/** A proxy's responses carry the ID of a member behind it, whose role is not the proxy's. */
function roleOf({ id, isLearner, link }: Member, leader: string | null): MemberResult['role'] {
	if (link !== null && link.proxy !== null) {
		return 'proxy';
	}
	return isLearner ? 'learner' : leader === null ? 'member' : id === leader ? 'leader' : 'follower';
}
