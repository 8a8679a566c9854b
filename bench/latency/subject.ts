/** One system of the latency benchmark: a cluster in one scenario, and the stock Go client that measures it. */
import { fetchMetrics, figure } from '../../test/support/clients/metrics-text.ts';
import { eventually } from '../../test/support/eventually.ts';
import type { Command, TimedRequest } from '../../test/support/loads/driver.ts';
import { NO_DELAY } from '../../test/support/network/link-delay.ts';
import { usageOf } from '../../test/support/processes/usage.ts';
import type { BenchMember } from '../harness/member.ts';
import type { Measured, Measurement } from '../harness/results.ts';
import { megabytesOf } from '../harness/sample.ts';
import { type Session, type SessionOptions, withoutErrors, withSessions } from '../harness/session.ts';
import { failOver, KILL, mixedLoad } from '../leadership/failover.ts';
import { hold, now, Trial } from '../leadership/trial.ts';
import { describeSaturation, readBusy, saturation } from './actor-figures.ts';
import type { Request } from './requests.ts';
import { distributionOf, failoverOf, firstWriteMs, type Kill, type LatencyRun, sliced } from './results.ts';
import type { Scenario } from './scenarios.ts';

/** The members that the clients use. */
export type Position = 'leader' | 'follower' | 'all';

export interface SubjectOptions extends Omit<SessionOptions, 'system' | 'members'> {
	readonly systems: readonly string[];
	/** Additional flags for quorate. */
	readonly flags: string;
	/** Additional variables for a member. Both arguments are indexes. */
	environmentOf?(system: number, member: number): Readonly<Record<string, string>>;
}

/** Three of the tuner's calm periods (raft/tuning/tuner.ts), after each of which it may lower the timeout. */
const TUNED_MS = 30_000;
/** Lets the connections and the members' view of the watchers settle before each measurement. */
const SETTLE_SECONDS = 0.25;
/** The pause of a failover must be able to end with an acknowledged put before the load stops. */
const AFTER_FAILOVER_SECONDS = 1;
const BEFORE_KILL_SECONDS = 1;

export class Subject {
	readonly name: string;
	readonly session: Session;
	readonly #trial: Trial;
	readonly #kills: Kill[] = [];
	/** The index of the member with the scenario's `slowLink`. */
	#slow = -1;
	#connected = '';

	/** The systems run at the same time, so that their runs can alternate. */
	static withAll(
		{ members, link, slowLink }: Scenario,
		options: SubjectOptions,
		use: (subjects: readonly Subject[]) => Promise<void>,
	): Promise<void> {
		const subjects: Subject[] = [];
		const servers = options.systems.map((name, i) => {
			const linkOf = (pair: readonly number[]) => link ?? (slowLink && subjects[i] && pair.includes(subjects[i].#slow) ? slowLink : NO_DELAY);
			const system = name.startsWith('etcd') ? name : `${name} ${options.flags}`.trim();
			const member = (index: number) => ({ env: options.environmentOf?.(i, index) ?? {} });
			return { ...options, members, member, name, system, ...((link ?? slowLink) && { link: linkOf }) };
		});
		return withSessions(servers, (sessions) => {
			subjects.push(...sessions.map((session) => new Subject(session)));
			return use(subjects);
		});
	}

	private constructor(session: Session) {
		this.name = session.name;
		this.session = session;
		this.#trial = new Trial(session);
	}

	/** `commands` fill the store, and let V8 optimize the request paths. */
	async warmUp(at: Position, commands: readonly Command[]): Promise<void> {
		await this.#connect(at);
		for (const command of commands) {
			await this.session.driver.run(command);
		}
		if (/--tuning[= ]auto/.test(this.session.options.system)) {
			await this.#untilTuned();
		}
	}

	/** Returns the milliseconds of each of the request's figures. */
	async request(
		request: Request,
		at: Position,
		{ seconds, mixRate }: Readonly<Record<'seconds' | 'mixRate', number>>,
	): Promise<Record<string, number>> {
		const { cluster } = this.session;
		this.#connected = '';
		await this.#connect(at, at === 'all' ? cluster.members.length : 1);
		const pace = request.command.clients === undefined ? { rate: mixRate } : {};
		const { result, threads } = await this.session.run({ ...request.command, ...pace, seconds, warmup: SETTLE_SECONDS });
		const cpu = threads.reduce((sum, thread) => sum + thread.cpuMicroseconds, 0) / 1_000;
		const cpuTitle = `CPU per request of the ${'rate' in pace ? 'mix' : 'full mix'}`;
		return { ...request.figures(withoutErrors(result)), ...(request.command.mode === 'mix' && { [cpuTitle]: cpu }) };
	}

	/** Reads /proc only before and after the load, because a read blocks the link proxies. */
	async atRate(command: Command, at: Position): Promise<Measured & { readonly timeline: readonly TimedRequest[] }> {
		const { cluster, driver } = this.session;
		const leader = await this.#connect(at);
		const [busy, before, began] = [await readBusy(leader.endpoint), usageOf(cluster.pids), now()];
		const { timeline = [], ...result } = await driver.run({ ...command, hasTimeline: true });
		const [after, seconds] = [usageOf(cluster.pids), (now() - began) / 1_000];
		const actors = describeSaturation(saturation(busy, leader.isRunning ? await readBusy(leader.endpoint) : busy, seconds));
		const notes = [actors && `leader: ${actors}`, (await this.#leader()) === leader ? '' : 'LEADER CHANGED'].filter((note) => note !== '');
		const distribution = distributionOf(timeline);
		const figures = {
			...distribution.figures,
			throughput: result.requests / result.seconds,
			cpu: ((after.cpuSeconds - before.cpuSeconds) * 1e6) / result.sent,
			clientCpu: (result.cpuSeconds * 1e6) / Math.max(1, timeline.length),
			memory: megabytesOf(after.anonymousMiB),
			lateP99: result.late.p99,
			...(cluster.held.parts > 0 && { linkDelay: cluster.held.milliseconds / cluster.held.parts }),
		};
		return { ...distribution, figures, errors: result.errors, notes, timeline };
	}

	/** Kills the leader while `command` sends puts to the followers at a fixed rate, and restarts it afterward. */
	async killLeaderDuring(command: Command): Promise<Measured & Pick<LatencyRun, 'slices'>> {
		const { cluster, driver } = this.session;
		const leader = await this.#leader();
		this.#connected = '';
		await this.session.connect(cluster.endpoints.filter((endpoint) => endpoint !== leader.endpoint));
		const kill = async (): Promise<number> => {
			await hold((command.warmup ?? 0) + BEFORE_KILL_SECONDS);
			const microseconds = 1_000 * now();
			await leader.kill();
			return microseconds;
		};
		const [{ timeline = [], errors }, killedAt] = await Promise.all([driver.run({ ...command, hasTimeline: true }), kill()]);
		await cluster.restart(leader);
		return { figures: { firstWrite: firstWriteMs(timeline, killedAt) }, errors, slices: sliced(timeline, killedAt) };
	}

	/** Kills the leader under the load of the leadership cases, and restarts it. The load then stops, so that it does not disturb the next system. */
	async killLeader(): Promise<void> {
		await this.#leader();
		const span = await failOver(this.#trial, KILL, mixedLoad);
		await hold(AFTER_FAILOVER_SECONDS);
		await this.#trial.send();
		this.#kills.push({ ...span, end: now() });
	}

	/** Returns the result of each kill. Call it once, after the last kill. */
	async failovers(): Promise<readonly Measured[]> {
		const { operations } = await this.#trial.finish();
		return this.#kills.map((kill) => failoverOf(operations, kill));
	}

	async #untilTuned(): Promise<void> {
		let last = { timeout: Number.NaN, since: 0 };
		const isStable = async (): Promise<boolean> => {
			const timeout = figure(await fetchMetrics((await this.#leader()).clientUrl), 'quorate_tuning_election_timeout_seconds');
			last = timeout === last.timeout ? last : { timeout, since: now() };
			return now() - last.since >= TUNED_MS;
		};
		await eventually(isStable, { what: 'a stable election timeout', withinMs: 600_000, everyMs: 500 });
	}

	/** Also makes sure that the slow member is not the leader. */
	async #leader(): Promise<BenchMember> {
		const { cluster } = this.session;
		const leader = await cluster.leader();
		if (this.#slow < 0 || cluster.members[this.#slow] === leader) {
			this.#slow = cluster.members.findIndex((member) => member !== leader);
		}
		return leader;
	}

	/** Keeps the connections if they already go to the right members. Returns the leader. */
	async #connect(at: Position, connections?: number): Promise<BenchMember> {
		const { cluster } = this.session;
		const leader = await this.#leader();
		const endpoints = at === 'all' ? cluster.endpoints : [(at === 'leader' ? leader : await cluster.follower()).endpoint];
		if (endpoints.join() !== this.#connected) {
			this.#connected = endpoints.join();
			await this.session.connect(endpoints, connections);
		}
		return leader;
	}
}

/** Kills the leader of each system in turn, `kills` times. */
export async function measureFailovers(
	subjects: readonly Subject[],
	{ step, kills }: { readonly step: string; readonly kills: number },
	showProgress: (what: string) => void,
): Promise<readonly Measurement[]> {
	for (let kill = 1; kill <= kills; kill++) {
		for (const subject of subjects) {
			showProgress(`${subject.name}: kill ${kill} of ${kills}`);
			await subject.killLeader();
		}
	}
	const results = await Promise.all(subjects.map((subject) => subject.failovers()));
	return subjects.flatMap(({ name }, i) => (results[i] ?? []).map((result, kill) => ({ step, system: name, run: kill + 1, ...result })));
}
