/** The steps of one run of `bench`, from the creation of its lease to the revocation. */
import { MILLISECONDS_PER_SECOND, showGoDuration } from '../../../base/duration.ts';
import { CODES } from '../../../base/error-codes.ts';
import { RpcError } from '../../../clients/library/rpc-error.ts';
import { listOf } from '../../../status/member-title.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { ProgressBar } from '../progress-bar.ts';
import { textOfError } from '../session.ts';
import { measureRoundTrips, type RoundTrips } from './diagnosis.ts';
import { grantLease, historyBytes, isLeaseGone, keepLease, quotaObstacle, revokeLease, TTL_SECONDS } from './footprint.ts';
import { Load, type Pace } from './load.ts';
import { accessHint, leaderOf, type Member, type MemberState, readStates } from './members.ts';
import { type Options, RATE_MAX } from './options.ts';
import { MemberRequests } from './requests.ts';
import { missesByDelay, missesLimit, REQUESTS, type Step } from './result.ts';

export interface RunPorts {
	readonly interrupt: AbortSignal;
	readonly warn: Context['warn'];
	readonly note: (text: string) => void;
}

/** Lets the watchers start, and the JIT compile the request path. */
const WARM_UP_MILLISECONDS = 2_000;
/** Bounds the number of latencies that the generator keeps in memory. */
const STEP_REQUESTS_MAX = 5_000_000;
const LEASE_GONE = 'its lease expired or was revoked';

export class Run {
	readonly steps: Step[] = [];
	/** The members' states before the first step, and after each step. */
	readonly states: (readonly MemberState[])[] = [];
	/** Measured at the leader, before the first step. */
	roundTrips: RoundTrips | null = null;
	readonly #members: readonly Member[];
	readonly #options: Options;
	readonly #ports: RunPorts;
	readonly #failure = new AbortController();
	readonly #stop: AbortSignal;
	#requests: readonly MemberRequests[] = [];

	constructor(members: readonly Member[], options: Options, ports: RunPorts) {
		this.#members = members;
		this.#options = options;
		this.#ports = ports;
		this.#stop = AbortSignal.any([ports.interrupt, this.#failure.signal]);
	}

	/** Why the run ended early, other than by a signal, or null. */
	get failure(): string | null {
		return this.#failure.signal.aborted ? String(this.#failure.signal.reason) : null;
	}

	/** `states` holds the members' current states. */
	async measure(states: readonly MemberState[]): Promise<void> {
		const links = this.#members.flatMap(({ link }) => link ?? []);
		const { rate, milliseconds, load, prefix } = this.#options;
		const setup = historyBytes(links.length + load.listKeys, this.#options);
		const next = setup + this.#historyOf({ rate, milliseconds: milliseconds + WARM_UP_MILLISECONDS });
		const obstacle = quotaObstacle(states, { written: 0, next }) ?? this.#sizeObstacle(rate);
		if (obstacle !== null) {
			throw new Failure(
				EXIT.error,
				`nothing was written, because ${obstacle}; lower --rate, --duration or --value-size, or free up a store that is nearly full`,
			);
		}
		const sessions = links.map(({ session }) => session);
		const lease = await grantLease(sessions);
		const stopRenewals = keepLease(sessions, lease, () => this.#failure.abort(LEASE_GONE));
		try {
			this.#requests = links.map((link) => new MemberRequests(link, this.#options, lease));
			await this.#prepare();
			await this.#load({ rate, milliseconds: Math.min(milliseconds, WARM_UP_MILLISECONDS), limitMilliseconds: null }, 'Warming up');
			const leader = links.find(({ id }) => id === leaderOf(states));
			this.roundTrips = leader === undefined ? null : await measureRoundTrips(leader, prefix);
			this.states.push(await readStates(this.#members));
			await this.#runSteps(next);
		} finally {
			stopRenewals();
			await Promise.all(this.#requests.map((requests) => requests.close()));
			if (!(await revokeLease(sessions, lease))) {
				this.#ports.warn(`Warning: the lease could not be revoked. Its keys expire once the cluster has had a leader for ${TTL_SECONDS} s.`);
			}
		}
	}

	async #prepare(): Promise<void> {
		await Promise.all(this.#requests.map((requests) => requests.prepare()));
		const { prefix, load } = this.#options;
		const cannotWrite = (error: unknown): never => {
			throw new Failure(EXIT.error, `cannot write below ${prefix}: ${textOfError(error)}${accessHint(error)}`);
		};
		const writer = this.#requests.find(({ refusals }) => !refusals.has('put')) ?? cannotWrite(this.#requests[0]?.refusals.get('put'));
		const omissions = this.#requests.flatMap(({ link, refusals, isWatching }) => {
			const { name } = this.#members.find(({ id }) => id === link.id) ?? { name: link.id };
			const refused = load.requests.filter((request) => refusals.has(request));
			const titles = [...refused.map((request) => REQUESTS[request]), ...(load.watchers > 0 && !isWatching ? [REQUESTS.watch] : [])];
			const error = refusals.get(refused[0] ?? 'get');
			return titles.length === 0 ? [] : [`Not measured at ${name}: ${listOf(titles)} (${textOfError(error)}).`];
		});
		if (this.#requests.every(({ kinds }) => kinds.length === 0)) {
			throw new Failure(EXIT.error, `none of --requests can be measured. ${omissions.join(' ')}`);
		}
		for (const text of omissions) {
			this.#ports.note(text);
		}
		await writer.fillList(this.#stop).catch(cannotWrite);
	}

	/** `history` is the size of the history after the first step. */
	async #runSteps(history: number): Promise<void> {
		const { milliseconds, limitMilliseconds } = this.#options;
		let written = history;
		for (let { rate } = this.#options; !this.#stop.aborted; rate *= 2) {
			const step = await this.#load({ rate, milliseconds, limitMilliseconds }, 'Measuring');
			const states = await readStates(this.#members);
			this.steps.push(step);
			this.states.push(states);
			if (limitMilliseconds === null || this.#stop.aborted) {
				return;
			}
			const next = this.#historyOf({ rate: 2 * rate, milliseconds });
			const obstacle = this.#sizeObstacle(2 * rate) ?? quotaObstacle(states, { written, next });
			const verdict = this.#verdictOf(step, { limitMilliseconds, obstacle });
			if (verdict !== null) {
				this.#ports.note(verdict);
				return;
			}
			written += next;
		}
	}

	/** Returns null if another step follows. */
	#verdictOf(step: Step, { limitMilliseconds, obstacle }: { readonly limitMilliseconds: number; readonly obstacle: string | null }): string | null {
		const limit = `the p99 limit of ${showGoDuration(limitMilliseconds)}`;
		if (missesLimit(step, limitMilliseconds)) {
			const passed = this.steps.at(-2);
			const verdict =
				passed === undefined
					? `The first step missed ${limit}.`
					: `The highest rate within ${limit} was ${passed.rate} requests/s of each kind at each member.`;
			return missesByDelay(step, limitMilliseconds)
				? `${verdict} This machine fell behind in the last step, so the cluster may sustain more.`
				: verdict;
		}
		return obstacle === null ? null : `All steps met ${limit}. No higher rate was tried, because ${obstacle}.`;
	}

	async #load(pace: Pace, activity: string): Promise<Step> {
		this.#ports.warn(`${activity} for ${showGoDuration(pace.milliseconds)} at ${pace.rate} requests/s of each kind at each member`);
		const progress = new ProgressBar((milliseconds) => `${Math.round(milliseconds / MILLISECONDS_PER_SECOND)} s`);
		progress.total = pace.milliseconds;
		const fail = (reason: string): void => this.#failure.abort(reason);
		const onPutError = (error: unknown): void => {
			if (isLeaseGone(error)) {
				fail(LEASE_GONE);
			} else if (error instanceof RpcError && error.message === CODES.no_space.text) {
				fail(textOfError(error));
			}
		};
		const load = new Load(this.#requests, pace, { stop: this.#stop, fail, onPutError, onProgress: (done) => progress.update(done) });
		return load.run().finally(() => progress.end());
	}

	#historyOf(pace: Pick<Pace, 'rate' | 'milliseconds'>): number {
		return this.#options.load.requests.includes('put') ? historyBytes(this.#requestsOfKind(pace), this.#options) : 0;
	}

	/** Returns why a step at this rate is too large for the generator, or null. */
	#sizeObstacle(rate: number): string | null {
		const { milliseconds, load } = this.#options;
		const requests = load.requests.length * this.#requestsOfKind({ rate, milliseconds });
		if (rate > RATE_MAX) {
			return `the highest rate is ${RATE_MAX}`;
		}
		return requests > STEP_REQUESTS_MAX ? `the step would have ${requests} requests, and its limit is ${STEP_REQUESTS_MAX}` : null;
	}

	#requestsOfKind({ rate, milliseconds }: Pick<Pace, 'rate' | 'milliseconds'>): number {
		return this.#members.filter(({ link }) => link !== null).length * Math.ceil((rate * milliseconds) / MILLISECONDS_PER_SECOND);
	}
}
