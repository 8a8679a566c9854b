/** A trial is one cluster under the recorded load of the stock Go client. This file also defines what a leadership case consists of. */
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { TUNED_ELECTION_MILLISECONDS_MIN } from '../../src/config/ticks.ts';
import { fetchMetrics, figure } from '../../test/support/clients/metrics-text.ts';
import { eventually } from '../../test/support/eventually.ts';
import type { Driver, Route } from '../../test/support/loads/driver.ts';
import type { BenchCluster, Layout } from '../harness/cluster.ts';
import type { BenchMember } from '../harness/member.ts';
import { type Session, withSession } from '../harness/session.ts';
import type { Recording, Report, Span } from './evaluate.ts';

export const SYSTEMS = ['own', 'single', 'etcd'] as const;

export interface Context {
	readonly system: (typeof SYSTEMS)[number];
	readonly kills: number;
	readonly seconds: number;
	readonly seed: number;
	/** The RTT between the members in the failover cases, in milliseconds. */
	readonly rtt: number;
	readonly dataRoot: string;
	/** Additional flags for quorate. */
	readonly flags: string;
	/** `share` is the completed fraction of the case. */
	readonly showProgress: (share: number) => void;
}

/** Evaluation is deferred until all systems have finished, because it would block the link proxies of the other systems. */
export type Evaluate = () => Report;

export interface Case {
	readonly name: string;
	readonly about: string;
	readonly hasEtcd: boolean;
	/** The default of --duration, if the case has a duration. */
	readonly seconds?: number;
	measure(context: Context): Promise<Evaluate>;
}

export interface Load {
	readonly kind: Route['kind'];
	readonly members: readonly BenchMember[];
	readonly rate: number;
	readonly requiresLeader?: boolean;
}

const CLIENTS = 20;
const TUNING_SECONDS_MAX = 120;
/** Longer than the request timeout of both servers, so that a failure is the server's. */
const TIMEOUT_SECONDS = 20;

export function withTrial<T>(context: Context, layout: Layout, work: (trial: Trial) => Promise<T>): Promise<T> {
	const { dataRoot, seed } = context;
	const system = context.system === 'etcd' ? 'etcd' : `${context.system} ${context.flags}`;
	// The recorded load opens its own connections.
	return withSession({ ...layout, system, dataRoot, seed, connections: 0 }, (session) => work(new Trial(session)));
}

export class Trial {
	readonly cluster: BenchCluster;
	readonly timeoutSeconds: number;
	readonly #driver: Driver;

	constructor({ cluster, driver }: Pick<Session, 'cluster' | 'driver'>, timeoutSeconds = TIMEOUT_SECONDS) {
		this.cluster = cluster;
		this.timeoutSeconds = timeoutSeconds;
		this.#driver = driver;
	}

	/** Replaces the load. The requests in flight continue. */
	async send(...loads: readonly Load[]): Promise<void> {
		const routes = loads.map(({ members, ...load }) => ({ ...load, endpoints: members.map(({ endpoint }) => endpoint) }));
		await this.#driver.run({ mode: 'route', routes, clients: CLIENTS, timeout: this.timeoutSeconds });
	}

	/** Waits for the requests that are in flight now. */
	async drain(seconds = this.timeoutSeconds): Promise<void> {
		await this.#driver.run({ mode: 'drain', seconds });
	}

	async watch({ endpoint }: BenchMember, watchers: number): Promise<void> {
		await this.#driver.run({ mode: 'watch', endpoints: [endpoint], watchers });
	}

	async holdLease({ endpoint }: BenchMember): Promise<void> {
		await this.#driver.run({ mode: 'hold-lease', endpoints: [endpoint] });
	}

	/** Returns the leader's election timeout in milliseconds, or NaN for etcd. */
	async electionTimeout(): Promise<number> {
		const { clientUrl, options } = await this.cluster.leader();
		return options.system === 'etcd' ? Number.NaN : 1_000 * figure(await fetchMetrics(clientUrl), 'quorate_tuning_election_timeout_seconds');
	}

	/** With automatic tuning, a new cluster lowers its timeout in steps. A busy machine may never reach the shortest one. */
	async untilTuned(): Promise<void> {
		const isTuned = this.cluster.members.every(({ log }) => readFileSync(log, 'utf8').includes('"tuning":"auto"'));
		const secondsMax = isTuned ? TUNING_SECONDS_MAX : 0;
		for (let second = 0; second < secondsMax && (await this.electionTimeout()) > TUNED_ELECTION_MILLISECONDS_MIN; second++) {
			await hold(1);
		}
	}

	async finish(): Promise<Recording> {
		// The last pause of the measured time must be able to end with an acknowledged put.
		await hold(1);
		const { endpoint } = await this.cluster.leader();
		return this.#driver.run<Recording>({ mode: 'history', endpoints: [endpoint], timeout: this.timeoutSeconds });
	}

	/** Returns the leader's term. */
	term(): Promise<number> {
		return eventually(async () => (await (await this.cluster.leader()).client.status()).raftTerm, { what: "the leader's term" });
	}

	/** Sends a request to the leader's JSON gateway. Retries, because a cluster may refuse such requests right after its start. */
	async post(path: string, body: object): Promise<void> {
		await eventually(async () => (await this.cluster.leader()).call<object>(path, body), { what: path, everyMs: 500 });
	}

	async moveLeaderTo(member: BenchMember): Promise<void> {
		if ((await this.cluster.leader()) !== member) {
			const { memberId } = await member.client.status();
			await this.post('maintenance/transfer-leadership', { targetID: `${BigInt(`0x${memberId}`)}` });
			await eventually(async () => (await this.cluster.leader()) === member, { what: `${member.name} to lead` });
		}
	}

	/** Returns the leadership transfers that the members have logged, as "FROM to TO: REASON". */
	transfers(): readonly string[] {
		return this.cluster.members.flatMap(({ name, log }) =>
			readFileSync(log, 'utf8')
				.split('\n')
				.filter((line) => line.includes('"msg":"transferring leadership"'))
				.map((line) => `${name} to ${/"to":"?([^",}]*)/.exec(line)?.[1]}: ${/"reason":"([^"]*)/.exec(line)?.[1]}`),
		);
	}
}

/** Milliseconds since the Unix epoch, like the times of the recorded requests. */
export function now(): number {
	return performance.timeOrigin + performance.now();
}

/** Lets the load run for `seconds`, and returns that span. Calls `everySecond` with the completed fraction. */
export async function hold(seconds: number, everySecond: (share: number) => Promise<void> | void = () => {}): Promise<Span> {
	const lo = now();
	const hi = lo + seconds * 1_000;
	for (let at = lo; at < hi; at += 1_000) {
		await everySecond((at - lo) / (hi - lo));
		await pause(Math.max(0, Math.min(at + 1_000, hi) - now()));
	}
	return { lo, hi };
}
