/** One system in one scenario of the constant-rate benchmark. */
import { setTimeout as pause } from 'node:timers/promises';
import { fetchMetrics, figure } from '../../test/support/clients/metrics-text.ts';
import { eventually } from '../../test/support/eventually.ts';
import type { Command, TimedRequest } from '../../test/support/loads/driver.ts';
import { NO_DELAY } from '../../test/support/network/link-delay.ts';
import { usageOf } from '../../test/support/processes/usage.ts';
import { PREFIX } from '../harness/loads.ts';
import type { BenchMember } from '../harness/member.ts';
import type { Measured } from '../harness/results.ts';
import { megabytesOf } from '../harness/sample.ts';
import { type Session, withSessions } from '../harness/session.ts';
import { now } from '../leadership/trial.ts';
import { describeSaturation, readBusy, saturation } from './actor-figures.ts';
import { distributionOf, firstWriteMs, type LatencyRun, sliced } from './results.ts';
import type { Options, Scenario } from './scenarios.ts';

/** Shorter runs are smoke tests, and skip the warm-up. */
const SECONDS_MEASURED_MIN = 2;
/** Three of the tuner's calm periods (raft/tuning/tuner.ts), after each of which it may lower the timeout. */
const TUNED_MS = 30_000;
/** The rate gives a resolution of milliseconds without affecting the result. All requests can wait for the new leader at once. */
const FAIL_OVER = { mode: 'put', rate: 500, seconds: 5, outstanding: 5_000, hasTimeline: true } as const;
const BEFORE_KILL_MS = 1_000;

export class Subject {
	readonly name: string;
	readonly #session: Session;
	readonly #scenario: Scenario;
	readonly #load: Omit<Command, 'mode'>;
	/** The index of the member with the scenario's `slowLink`. */
	#slow = -1;
	#connected: BenchMember | null = null;

	static withAll(scenario: Scenario, options: Options, use: (subjects: readonly Subject[]) => Promise<void>): Promise<void> {
		const { members, link, slowLink } = scenario;
		const subjects: Subject[] = [];
		const servers = ['quorate', ...options.against].map((name, i) => {
			const linkOf = (pair: readonly number[]) => link ?? (slowLink && subjects[i] && pair.includes(subjects[i].#slow) ? slowLink : NO_DELAY);
			return { ...options, members, name, system: i === 0 ? `quorate ${options.flags}` : name, ...((link ?? slowLink) && { link: linkOf }) };
		});
		return withSessions(servers, async (sessions) => {
			subjects.push(...sessions.map((session) => new Subject(session, scenario, options)));
			for (const subject of subjects) {
				await subject.#prepare(options);
			}
			await use(subjects);
		});
	}

	private constructor(session: Session, scenario: Scenario, { keys, valueBytes, warmup, seconds, drain, outstanding }: Options) {
		this.name = session.name;
		this.#session = session;
		this.#scenario = scenario;
		this.#load = { prefix: PREFIX, keys, valueBytes, warmup, seconds, drain, outstanding };
	}

	/** Reads /proc only before and after the load, because a read blocks the link proxies. */
	async atRate(mode: Command['mode'], rate: number): Promise<Measured & { readonly timeline: readonly TimedRequest[] }> {
		const { cluster, driver } = this.#session;
		const leader = await this.#leader();
		await this.#connect(this.#scenario.isAtFollower ? await cluster.follower() : leader);
		const [busy, before, began] = [await readBusy(leader.endpoint), usageOf(cluster.pids), now()];
		const { timeline = [], ...result } = await driver.run({ ...this.#load, mode, rate, hasTimeline: true });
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

	/** Sends puts to the other members, kills the leader, and restarts it after the load. */
	async killLeader(): Promise<Measured & Pick<LatencyRun, 'slices'>> {
		const { cluster, driver } = this.#session;
		const leader = await this.#leader();
		await this.#session.connect(cluster.endpoints.filter((endpoint) => endpoint !== leader.endpoint));
		const kill = async (): Promise<number> => {
			await pause(1_000 * (this.#load.warmup ?? 0) + BEFORE_KILL_MS);
			const at = 1_000 * now();
			await leader.kill();
			return at;
		};
		const [{ timeline = [], errors }, killedAt] = await Promise.all([driver.run({ ...this.#load, ...FAIL_OVER }), kill()]);
		await cluster.restart(leader);
		return { figures: { firstWrite: firstWriteMs(timeline, killedAt) }, errors, slices: sliced(timeline, killedAt) };
	}

	async #prepare({ seconds }: Options): Promise<void> {
		const { cluster, driver, options } = this.#session;
		if (this.#scenario.isOneDown) {
			await (await cluster.follower()).kill();
		}
		await this.#connect(await this.#leader());
		await driver.run({ ...this.#load, mode: 'fill' });
		if (seconds >= SECONDS_MEASURED_MIN) {
			// Long enough for V8 to optimize the whole write path, both with many clients and with few.
			await driver.run({ ...this.#load, mode: 'put', clients: 100, seconds: 8 });
			await driver.run({ ...this.#load, mode: 'put', clients: 2, seconds: 12 });
		}
		if (options.system.includes('--tuning=auto')) {
			await this.#untilTuned();
		}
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
		const { cluster } = this.#session;
		const leader = await cluster.leader();
		if (this.#slow < 0 || cluster.members[this.#slow] === leader) {
			this.#slow = cluster.members.findIndex((member) => member !== leader);
		}
		return leader;
	}

	async #connect(member: BenchMember): Promise<void> {
		if (member !== this.#connected) {
			this.#connected = member;
			await this.#session.connect([member.endpoint]);
		}
	}
}
