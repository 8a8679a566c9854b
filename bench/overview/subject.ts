/** One system of the overview: a cluster whose RTT can change, and the stock Go client that measures it. */

import { resolve } from 'node:path';
import { NO_DELAY } from '../../test/support/network/link-delay.ts';
import { DiskFaults } from '../../test/support/storage/disk-faults.ts';
import { impair, layoutFor } from '../harness/impairments.ts';
import type { BenchMember } from '../harness/member.ts';
import { openSession, type Session, withoutErrors } from '../harness/session.ts';
import { pauses } from '../leadership/evaluate.ts';
import { failOver, KILL, mixedLoad } from '../leadership/failover.ts';
import { Trial } from '../leadership/trial.ts';
import type { OverviewOptions } from './options.ts';
import type { Sample } from './report.ts';
import { KEYS, REQUESTS, type Request, type RequestName } from './requests.ts';

const WARM_UP_CLIENTS = 24;
/** Lets the connections and the members' view of the watchers settle before each measurement. */
const SETTLE_SECONDS = 0.25;

export class Subject {
	readonly system: string;
	readonly session: Session;
	readonly #options: OverviewOptions;
	readonly #link: { roundTrip: number };

	static async start(system: string, options: OverviewOptions): Promise<Subject> {
		const { members, dataRoot, slowDisk } = options;
		const link = { ...NO_DELAY };
		const faults = Array.from({ length: slowDisk > 0 ? members : 0 }, () => new DiskFaults(resolve(dataRoot)));
		const impaired = layoutFor(options);
		const layout = {
			...impaired,
			members,
			...(!impaired.hasPackets && { link: () => link }),
			member: (i: number) => ({ env: faults[i]?.environment ?? {} }),
		};
		const session = await openSession({ ...layout, system, dataRoot, connections: members });
		const { cluster } = session;
		faults[cluster.members.indexOf(await cluster.follower())]?.begin({ kind: 'delay', calls: ['flush'], argument: slowDisk });
		return new Subject(system, options, { session, link });
	}

	private constructor(system: string, options: OverviewOptions, ports: { readonly session: Session; readonly link: { roundTrip: number } }) {
		this.system = system;
		this.#options = options;
		this.session = ports.session;
		this.#link = ports.link;
	}

	/** Fills the store, and lets V8 optimize the request paths of every member. */
	async warmUp(): Promise<void> {
		const { requests, warmup: seconds } = this.#options;
		await this.session.driver.run({ mode: 'fill', ...KEYS });
		await this.session.driver.run({ mode: 'put-or-get', ...KEYS, clients: WARM_UP_CLIENTS, seconds });
		if (requests.some((name) => REQUESTS[name].command.mode === 'mix')) {
			await this.session.driver.run({ mode: 'fill-mix' });
			await this.session.driver.run({ ...REQUESTS['full-mix'].command, seconds });
		}
	}

	async measure(name: RequestName, rtt: number): Promise<readonly Sample[]> {
		await this.#setRtt(rtt);
		const request: Request = REQUESTS[name];
		if (request.isSpread) {
			return this.#run(request, { rtt, at: 'all', members: this.session.cluster.members });
		}
		const atLeader = await this.#run(request, { rtt, at: 'leader', members: [await this.session.cluster.leader()] });
		return [...atLeader, ...(await this.#run(request, { rtt, at: 'follower', members: [await this.session.cluster.follower()] }))];
	}

	/** Kills the leader while clients write to the followers, and returns the longest time without an acknowledged put for each kill. */
	async failOver(rtt: number): Promise<readonly Sample[]> {
		await this.#setRtt(rtt);
		const trial = new Trial(this.session);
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

	#setRtt(rtt: number): Promise<void> {
		this.#link.roundTrip = rtt;
		return impair(this.session.cluster, { ...this.#options, rtt });
	}

	async #run(request: Request, { rtt, at, members }: Pick<Sample, 'rtt' | 'at'> & { readonly members: readonly BenchMember[] }): Promise<Sample[]> {
		const endpoints = members.map(({ endpoint }) => endpoint);
		await this.session.connect(endpoints, members.length);
		const { seconds, mixRate } = this.#options;
		const pace = request.command.clients === undefined ? { rate: mixRate } : {};
		const { result, threads } = await this.session.run({ ...request.command, ...pace, seconds, warmup: SETTLE_SECONDS });
		const cpu = threads.reduce((sum, thread) => sum + thread.cpuMicroseconds, 0) / 1_000;
		const cpuTitle = `CPU per request of the ${'rate' in pace ? 'mix' : 'full mix'}`;
		const figures = { ...request.figures(withoutErrors(result)), ...(request.command.mode === 'mix' && { [cpuTitle]: cpu }) };
		return Object.entries(figures).map(([title, milliseconds]) => ({ system: this.system, rtt, at, title, milliseconds }));
	}
}
