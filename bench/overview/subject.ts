/** One system of the overview: a cluster whose RTT can change, and the stock Go client that measures it. */
import { resolve } from 'node:path';
import { DiskFaults } from '../../test/support/disk-faults.ts';
import { BenchCluster, type BenchMember } from '../latency/cluster.ts';
import { pauses } from '../leadership/evaluate.ts';
import { failOver, KILL, mixedLoad } from '../leadership/failover.ts';
import { Trial } from '../leadership/trial.ts';
import { NO_DELAY } from '../load/link-delay.ts';
import { Driver, type Mark } from '../suite/driver.ts';
import { perRequest, readThreads, type Threads } from '../suite/threads.ts';
import type { OverviewOptions } from './options.ts';
import type { Sample } from './report.ts';
import { KEYS, REQUESTS, type Request, type RequestName } from './requests.ts';

const WARM_UP_CLIENTS = 24;
/** Lets the connections and the members' view of the watchers settle before each measurement. */
const SETTLE_SECONDS = 0.25;

export class Subject {
	readonly system: string;
	readonly #options: OverviewOptions;
	readonly #cluster: BenchCluster;
	readonly #link: { roundTrip: number };
	readonly #driver = new Driver(1, null);

	static async start(system: string, options: OverviewOptions): Promise<Subject> {
		const { members, dataRoot, slowDiskMilliseconds } = options;
		const [placement = '', checkout = '.'] = system.split('@');
		const link = { ...NO_DELAY };
		const faults = Array.from({ length: slowDiskMilliseconds > 0 ? members : 0 }, () => new DiskFaults(resolve(dataRoot)));
		const cluster = await BenchCluster.start({
			system: system === 'etcd' ? 'etcd' : 'quorate',
			scenario: { name: placement, about: '', members, entry: 'leader', links: null, slowLink: null, isOneDown: false },
			flags: system === 'etcd' ? [] : ['--placement', placement],
			layout: { link: () => link, member: (i) => ({ env: faults[i]?.environment ?? {} }) },
			dataRoot,
			checkout,
			seed: 1,
		});
		faults[cluster.members.indexOf(await cluster.aFollower())]?.begin({ kind: 'delay', calls: ['flush'], argument: slowDiskMilliseconds });
		return new Subject(system, options, { cluster, link });
	}

	private constructor(system: string, options: OverviewOptions, ports: { readonly cluster: BenchCluster; readonly link: { roundTrip: number } }) {
		this.system = system;
		this.#options = options;
		this.#cluster = ports.cluster;
		this.#link = ports.link;
	}

	/** Fills the store, and lets V8 optimize the request paths of every member. */
	async warmUp(): Promise<void> {
		const { requests, warmupSeconds: seconds } = this.#options;
		await this.#connect(this.#cluster.members);
		await this.#driver.run({ mode: 'fill', ...KEYS });
		await this.#driver.run({ mode: 'put-or-get', ...KEYS, clients: WARM_UP_CLIENTS, seconds });
		if (requests.some((name) => REQUESTS[name].command.mode === 'mix')) {
			await this.#driver.run({ mode: 'fill-mix' });
			await this.#driver.run({ ...REQUESTS['full-mix'].command, seconds });
		}
	}

	async measure(name: RequestName, rtt: number): Promise<readonly Sample[]> {
		this.#link.roundTrip = rtt;
		const request: Request = REQUESTS[name];
		if (request.isSpread) {
			return this.#run(request, { rtt, at: 'all', members: this.#cluster.members });
		}
		const atLeader = await this.#run(request, { rtt, at: 'leader', members: [await this.#cluster.leader()] });
		return [...atLeader, ...(await this.#run(request, { rtt, at: 'follower', members: [await this.#cluster.aFollower()] }))];
	}

	/** Kills the leader while clients write to the followers, and returns the longest time without an acknowledged put for each kill. */
	async failOver(rtt: number): Promise<readonly Sample[]> {
		this.#link.roundTrip = rtt;
		const trial = new Trial(this.#cluster, this.#driver);
		const spans = [];
		for (let kill = 0; kill < this.#options.kills; kill++) {
			spans.push(await failOver(trial, KILL, mixedLoad));
		}
		const { operations } = await trial.finish();
		await trial.send();
		return pauses(operations, spans).map((milliseconds) => ({
			system: this.system,
			rtt,
			at: 'follower',
			title: 'failover pause',
			milliseconds,
		}));
	}

	async stop(): Promise<void> {
		this.#driver.close();
		await this.#cluster.stop();
	}

	async #run(request: Request, { rtt, at, members }: Pick<Sample, 'rtt' | 'at'> & { readonly members: readonly BenchMember[] }): Promise<Sample[]> {
		await this.#connect(members);
		const { seconds, mixRate } = this.#options;
		const pace = request.command.clients === undefined ? { rate: mixRate } : {};
		const threads: Record<Mark, Threads> = { begin: new Map(), end: new Map() };
		const result = await this.#driver.run({ ...request.command, ...pace, seconds, warmup: SETTLE_SECONDS }, (mark) => {
			threads[mark] = readThreads(this.#cluster.pids);
		});
		if (Object.keys(result.errors).length > 0) {
			throw new Error(`${this.system}: requests failed: ${JSON.stringify(result.errors)}`);
		}
		const cpu = perRequest(threads.begin, threads.end, result.requests).reduce((sum, thread) => sum + thread.cpuMicroseconds, 0) / 1_000;
		const cpuTitle = `CPU per request of the ${'rate' in pace ? 'mix' : 'full mix'}`;
		const figures = { ...request.figures(result), ...(request.command.mode === 'mix' && { [cpuTitle]: cpu }) };
		return Object.entries(figures).map(([title, milliseconds]) => ({ system: this.system, rtt, at, title, milliseconds }));
	}

	async #connect(members: readonly BenchMember[]): Promise<void> {
		await this.#driver.run({ mode: 'connect', endpoints: members.map(({ endpoint }) => endpoint), connections: members.length });
	}
}
