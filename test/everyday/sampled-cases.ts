/** Draws combinations of a workload, a network, a route and a setup. Every value of every dimension occurs in the first twelve draws. */
import assert from 'node:assert/strict';
import { seededRandom } from '../support/network/link-delay.ts';
import type { Case } from './cases.ts';
import type { Dataset, Link, Load } from './clients.ts';
import { bytesOf, MB, megabytes, scaled, smallKeys } from './scenarios.ts';
import { CA, FOUR_GIB, HALF_GIB, ONE_GIB, UNLIMITED } from './servers.ts';
import { FILL_CALLS, type Trial } from './trial.ts';

/** `data` is what one call transfers. */
type Workload = Load & { readonly data: Dataset; readonly calls: number };

interface Combination {
	readonly workload: Workload;
	readonly route: 'grpc' | 'json' | 'proxy';
	readonly hasTls: boolean;
	readonly idle: number;
	readonly rttMs: number;
	readonly pace: 'fast' | 'slow' | 'pausing';
	readonly sharing: 'one client' | 'one address' | 'many addresses';
}

const oneValue = (valueBytes: number): Dataset => ({ prefix: 'put', keys: 1, valueBytes });

/** Size and concurrency are drawn together, because their product determines how long a case takes. */
const WORKLOADS: readonly Workload[] = [
	{ operation: 'put', data: oneValue(10), calls: 200 },
	{ operation: 'put', data: oneValue(100_000), calls: 200 },
	{ operation: 'put', data: oneValue(MB), calls: 1 },
	{ operation: 'put', data: oneValue(MB), calls: 50 },
	{ operation: 'list', data: smallKeys(1, 'tiny'), calls: 200 },
	{ operation: 'list', data: smallKeys(20_000, 'tiny'), calls: 4 },
	{ operation: 'list', data: megabytes(0.5), calls: 200 },
	{ operation: 'list', data: megabytes(10), calls: 10 },
	{ operation: 'list', data: megabytes(200), calls: 1 },
	{ operation: 'list', data: megabytes(15), calls: 4, pageKeys: 500 },
	{ operation: 'txn-with-put', data: megabytes(5), calls: 8 },
	{ operation: 'watch', data: megabytes(5), calls: 10 },
];

const SETUPS = [HALF_GIB, HALF_GIB, ONE_GIB, FOUR_GIB, UNLIMITED, { ...UNLIMITED, workers: 8 }];
/** A slow link has the rate at which its transfer takes this long. */
const SLOW_SECONDS = 2;
const BYTES_PER_SECOND_MIN = 100_000;

export function sampleCases({ seed, count }: Readonly<Record<'seed' | 'count', number>>): readonly Case[] {
	const random = seededRandom(seed);
	const setup = drawer(SETUPS, random);
	const workload = drawer(WORKLOADS, random);
	const route = drawer(['grpc', 'json', 'proxy'], random);
	const hasTls = drawer([false, true], random);
	const idle = drawer([0, 0, 0, 0, 0, 0, 20, 20, 200, 200, 1_000, 4_000], random);
	const rttMs = drawer([0, 0, 10, 50, 150, 300], random);
	const pace = drawer(['fast', 'fast', 'slow', 'pausing'], random);
	const sharing = drawer(['one client', 'one address', 'many addresses'], random);
	return Array.from({ length: count }, (_, i) => {
		const name = `sample-${seed}-${i + 1}`;
		const drawn = { workload: workload(), route: route(), hasTls: hasTls(), idle: idle(), rttMs: rttMs(), pace: pace(), sharing: sharing() };
		return { name, setup: setup(), scenario: (trial) => play(trial, name, drawn) };
	});
}

/** Draws without replacement, and starts over when all values are used. */
function drawer<const T>(values: readonly T[], random: () => number): () => T {
	const remaining: T[] = [];
	return () => {
		if (remaining.length === 0) {
			remaining.push(...values);
		}
		return remaining.splice(Math.floor(random() * remaining.length), 1)[0] ?? assert.fail('no values to draw');
	};
}

async function play(trial: Trial, name: string, combination: Combination): Promise<void> {
	const { workload, route, hasTls, idle } = combination;
	trial.notes.push(describeCombination(combination));
	const { member, tlsUrl } = trial.servers.first;
	const proxy = route === 'proxy' ? await trial.servers.startProxy(hasTls) : null;
	try {
		const target = { endpoints: [proxy?.clientUrl ?? (hasTls ? tlsUrl : member.clientUrl)], ca: hasTls ? CA : '' };
		const crowd = await trial.connect({ operation: 'ping', clients: scaled(idle), ...target });
		const load = { ...loadOf(combination), ...target };
		if (workload.operation === 'watch') {
			const data = { ...workload.data, prefix: name };
			const watchers = await trial.connect({ ...load, data });
			const writer = await trial.connect({ operation: 'fill', data, calls: FILL_CALLS });
			await Promise.all([trial.measure(watchers), trial.check(writer)]);
		} else {
			if (workload.operation !== 'put') {
				await trial.fill(workload.data);
			}
			await trial.transfer(load);
		}
		await trial.check(crowd, 'idle clients');
	} finally {
		await proxy?.kill();
	}
}

function loadOf({ workload, route, rttMs, pace, sharing }: Combination): Load {
	const calls = sharing === 'one client' ? workload.calls : 1;
	const clients = workload.calls / calls;
	const connectionBytes = bytesOf(workload.data) * (route === 'json' ? 1 : calls);
	const links: Readonly<Record<Combination['pace'], Link>> = {
		fast: { rttMs },
		slow: { rttMs, bytesPerSecond: Math.max(BYTES_PER_SECOND_MIN, connectionBytes / SLOW_SECONDS) },
		pausing: { rttMs, pauseAfterBytes: Math.ceil(connectionBytes / 4), pauseSeconds: 1 },
	};
	const addresses = sharing === 'many addresses' ? clients : 1;
	return { ...workload, clients, calls, addresses, protocol: route === 'json' ? 'json' : 'grpc', link: links[pace] };
}

function describeCombination({ workload, route, hasTls, idle, rttMs, pace, sharing }: Combination): string {
	const { calls, data, pageKeys } = workload;
	const size = `${calls} × ${data.keys} keys of ${data.valueBytes} bytes${pageKeys === undefined ? '' : ' in pages'}`;
	return `${size}, ${sharing}, ${route}${hasTls ? ' with TLS' : ''}, RTT ${rttMs} ms, ${pace} link, ${scaled(idle)} idle`;
}
