import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OwnLoad } from '../../../../src/server/dashboard/own-load.ts';

const SETTINGS = { apiWorkers: 1, watchWorkers: 1, workersMax: 8, sharesPorts: true };
const NO_TRAFFIC = { bytesPerSecond: 0, busiestBytesPerSecond: 0 };

/** Returns a function that lets a second pass in which the API worker has the given load, and returns the report. */
function member({ cores = 4, idleCores = 3, traffic = NO_TRAFFIC } = {}) {
	const totals = { seconds: 0, busy: 0 };
	const own = new OwnLoad(SETTINGS, () => ({
		cores,
		usedSeconds: totals.busy,
		throttledSeconds: 0,
		idleSeconds: idleCores * totals.seconds,
		runningSeconds: 0,
		stolenSeconds: 0,
		hasThreadLimit: false,
	}));
	return (busy: number, seconds = 1) => {
		totals.seconds += seconds;
		totals.busy += busy * seconds;
		const page = [
			`quorate_thread_busy_seconds_total{thread="api/0"} ${totals.busy}`,
			`quorate_thread_idle_seconds_total{thread="api/0"} ${totals.seconds - totals.busy}`,
			`quorate_thread_cpu_seconds_total{thread="api/0"} ${totals.busy}`,
			`quorate_actor_busy_seconds_total{actor="api/0",role="api",thread="api/0"} ${totals.busy}`,
		];
		return own.sample(page.join('\n'), traffic, 1_000 * totals.seconds).load;
	};
}

function remedyAfterSaturation(second: ReturnType<typeof member>): string {
	return Array.from({ length: 6 }, () => second(1)).at(-1)?.bottleneck?.remedy ?? '';
}

test("own load: the second report has each thread's load, and null for a figure that the system lacks", () => {
	const second = member();
	assert.equal(second(1), null);
	assert.deepEqual(second(0.5)?.threads, [{ name: 'api/0', actors: [{ name: 'api/0', busy: 0.5 }], busy: 0.5, working: 0.5, waitingForCpu: null }]);
});

test('own load: a saturated thread is undecided until it has been watched for five seconds', () => {
	const second = member();
	second(1);
	const states = Array.from({ length: 5 }, () => second(1)).map((load) => [load?.isUndecided, load?.bottleneck?.role]);
	assert.deepEqual(states, [...Array(4).fill([true, undefined]), [false, 'api']]);
});

test('own load: a burst of three seconds is no bottleneck', () => {
	const second = member();
	const found = [0, 1, 1, 1, 0.1, 0.1, 0.1].map((busy) => second(busy)?.bottleneck ?? null);
	assert.deepEqual(found, Array(7).fill(null));
});

test('own load: a bottleneck stays just below the threshold, and ends two seconds after the load', () => {
	const second = member();
	remedyAfterSaturation(second);
	const found = [0.75, 0.75, 0.75, 0.75, 0.75, 0, 0].map((busy) => second(busy)?.bottleneck !== null);
	assert.deepEqual([found.at(4), found.at(-1)], [true, false]);
});

test('own load: the samples of a dashboard that was closed long ago are not used', () => {
	const second = member();
	remedyAfterSaturation(second);
	assert.equal(second(1, 60), null);
});

test('own load: free cores are bounded by the idle CPUs and by the CPU limit', () => {
	const remedies = [{}, { idleCores: 0.2 }, { cores: 1.3 }].map((machine) => remedyAfterSaturation(member(machine)));
	assert.deepEqual(
		remedies.map((remedy) => /^set|only [\d.]+ cores/.exec(remedy)?.[0]),
		['set', 'only 0.2 cores', 'only 0.3 cores'],
	);
});

test("own load: a connection with little traffic, such as a dashboard's, is not blamed", () => {
	const remedies = [1e4, 1e7].map((bytes) => remedyAfterSaturation(member({ traffic: { bytesPerSecond: bytes, busiestBytesPerSecond: bytes } })));
	assert.deepEqual(
		remedies.map((remedy) => remedy.includes('one connection')),
		[false, true],
	);
});

/** Returns the reports of six seconds in a container that is limited to half a core. */
function inContainer({ usedCores, throttled }: { readonly usedCores: number; readonly throttled: number }) {
	let seconds = 0;
	const supply = () => ({
		cores: 0.5,
		usedSeconds: usedCores * seconds,
		throttledSeconds: throttled * seconds,
		idleSeconds: null,
		runningSeconds: 0,
		stolenSeconds: 0,
		hasThreadLimit: false,
	});
	const own = new OwnLoad(SETTINGS, supply);
	return Array.from({ length: 6 }, () => own.sample('', NO_TRAFFIC, 1_000 * ++seconds));
}

test('own load: a CPU limit that is used up is reported after five seconds, although no thread is saturated', () => {
	const states = inContainer({ usedCores: 0.48, throttled: 0.3 }).map(({ load, isAtCpuLimit }) => [load?.isUndecided, isAtCpuLimit]);
	assert.deepEqual(states.slice(1), [...Array(4).fill([true, false]), [false, true]]);
});

test('own load: neither throttled bursts nor a high load without throttling use up a CPU limit', () => {
	const last = [inContainer({ usedCores: 0.2, throttled: 0.3 }), inContainer({ usedCores: 0.48, throttled: 0 })].map((reports) => reports.at(-1));
	assert.deepEqual(
		last.map((report) => report?.isAtCpuLimit),
		[false, false],
	);
});

/** Returns the diagnosis of a thread that is always busy, but runs only 35 % of the time. `stolen` is the steal time of its CPU. */
function diagnosisWith(stolen: number) {
	let seconds = 0;
	const own = new OwnLoad(SETTINGS, () => {
		const [runningSeconds, stolenSeconds] = [0.35 * seconds, stolen * seconds];
		return { cores: 1, usedSeconds: runningSeconds, throttledSeconds: 0, idleSeconds: 0, runningSeconds, stolenSeconds, hasThreadLimit: false };
	});
	const page = () => [
		`quorate_thread_busy_seconds_total{thread="api/0"} ${seconds}`,
		`quorate_thread_idle_seconds_total{thread="api/0"} 1`,
		`quorate_thread_cpu_seconds_total{thread="api/0"} ${0.35 * seconds}`,
		`quorate_thread_cpu_wait_seconds_total{thread="api/0"} ${0.02 * seconds}`,
		`quorate_actor_busy_seconds_total{actor="api/0",role="api",thread="api/0"} ${seconds}`,
	];
	const reports = Array.from({ length: 6 }, () => {
		seconds += 1;
		return own.sample(page().join('\n'), NO_TRAFFIC, 1_000 * seconds);
	});
	const { cause, remedy } = reports.at(-1)?.load?.bottleneck ?? {};
	return `${cause} ${remedy}`;
}

test("own load: a hypervisor's steal time is a wait for a CPU, and is not blamed on the disk", () => {
	assert.match(diagnosisWith(0.63), /35 % on a CPU, 65 % waiting for one\..* add CPUs/);
	assert.match(diagnosisWith(0), /63 % blocked .* faster disk/);
});
