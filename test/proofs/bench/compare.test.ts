/** The verdicts of `quorate bench --compare` on real runs. It needs an idle machine: a run whose generator falls behind has no verdict, and fails. */
// Needs: root
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSamples, samplesOf } from '../../../src/base/text/metric-lines.ts';
import { type BenchOutcome, resultOf, runBench } from '../../support/clients/quorate-bench.ts';
import { withCluster } from '../../support/members/cluster.ts';
import type { Member } from '../../support/members/member.ts';
import { limitEachThread, requireCpuLimits } from '../../support/processes/cpu-limits.ts';

const CORES_PER_THREAD = 0.1;
const UNCHANGED_PAIRS = 5;
const LISTS = ['--requests=list', '--connections=64'];
const WARM_UP = { rate: 200, seconds: 6 };
/** The load as a multiple of what one slow core can serve. It leaves each of four workers more than half idle. */
const OVERLOAD = 1.5;

/** It depends on the speed of the machine, and is determined once. */
let rate: number | null = null;

type Measure = (earlier: BenchOutcome | null) => Promise<BenchOutcome>;

function measurer(url: string, args: readonly string[]): Measure {
	return (earlier) => runBench(url, [...args, ...(earlier === null ? [] : [`--compare=${earlier.output}.json`])]);
}

/** Warms the member up without the limit, under which V8 would need minutes to optimize the code. Returns the API workers' CPU seconds per list. */
async function warmUp({ clientUrl }: Member): Promise<number> {
	const run = () => runBench(clientUrl, [...LISTS, `--rate=${WARM_UP.rate}`, `--duration=${WARM_UP.seconds}s`]);
	const read = async () => {
		const samples = readSamples((await (await fetch(`${clientUrl}/metrics`)).text()).split('\n'));
		const sum = (name: string, label: string, prefix: string): number =>
			samplesOf(samples, name).reduce((total, [, { labels, value }]) => total + (labels[label]?.startsWith(prefix) ? value : 0), 0);
		return { seconds: sum('quorate_thread_cpu_seconds_total', 'thread', 'api'), lists: sum('grpc_server_started_total', 'grpc_method', 'Range') };
	};
	resultOf(await run());
	const before = await read();
	resultOf(await run());
	const after = await read();
	return (after.seconds - before.seconds) / (after.lists - before.lists);
}

function onSlowCores(apiWorkers: number, work: (measure: Measure) => Promise<void>): Promise<void> {
	requireCpuLimits();
	return withCluster(1, { flags: { placement: 'own', 'api-workers': `${apiWorkers}` } }, async ({ members: [member] }) => {
		const secondsPerList = await warmUp(member);
		rate ??= Math.round((OVERLOAD * CORES_PER_THREAD) / secondsPerList);
		console.log(`figure: ${rate} lists/s, API workers: ${apiWorkers}`);
		const removeLimit = limitEachThread(member.pid, CORES_PER_THREAD);
		await work(measurer(member.clientUrl, [...LISTS, `--rate=${rate}`, '--duration=12s'])).finally(removeLimit);
	});
}

/** Prints the table of differences and the verdict. */
function comparisonOf(outcome: BenchOutcome) {
	for (const line of outcome.stdout.split('\n').filter((each) => /p50|p99|^(No |Faster|Slower|Mixed|Settings)/.test(each))) {
		console.log(`figure: ${line}`);
	}
	console.log(`figure: CPU time of the generator: ${outcome.result?.steps[0].generator.cpuMilliseconds} ms per request`);
	return outcome.result?.comparison;
}

test('bench: compare: with emulated cores, four API workers are faster than one, and that setting is named', async () => {
	let before: BenchOutcome | null = null;
	await onSlowCores(1, async (measure) => {
		before = await measure(null);
	});
	await onSlowCores(4, async (measure) => {
		const after = await measure(before);
		assert.equal(comparisonOf(after)?.verdict, 'faster', after.stdout + after.stderr);
		assert.match(after.stdout, /^Settings that differ: api-workers from 1 to 4\.$/m);
	});
});

test('bench: compare: with emulated cores, two runs with nothing changed have no difference, five times', () =>
	onSlowCores(4, async (measure) => {
		const verdicts = [];
		for (let pair = 0; pair < UNCHANGED_PAIRS; pair++) {
			const comparison = comparisonOf(await measure(await measure(null)));
			verdicts.push([comparison?.verdict, comparison?.changes]);
		}
		assert.deepEqual(verdicts, Array(UNCHANGED_PAIRS).fill(['no difference', []]));
	}));

test('bench: compare: the first two default runs on three new members have no difference', () =>
	withCluster(3, {}, async (cluster) => {
		const measure = measurer((await cluster.leader()).clientUrl, []);
		assert.equal(comparisonOf(await measure(await measure(null)))?.verdict, 'no difference');
	}));
