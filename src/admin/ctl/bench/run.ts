/** The steps of one run of `bench`, from the creation of its lease to the revocation. */
import { MILLISECONDS_PER_SECOND, showGoDuration } from '../../../base/duration.ts';
import { CODES } from '../../../base/error-codes.ts';
import { anySignal } from '../../../clients/library/any-signal.ts';
import { RpcError } from '../../../clients/library/rpc-error.ts';
import { listOf } from '../../../status/member-title.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { ProgressBar } from '../progress-bar.ts';
import { textOfError } from '../session.ts';
import { grantLease, historyBytes, isLeaseGone, quotaObstacle, revokeLease, TTL_SECONDS } from './footprint.ts';
import { hasFallenBehind, Load, type Pace } from './load.ts';
import { accessHint, type Member, type MemberState, readStates } from './members.ts';
import { type Options, RATE_MAX } from './options.ts';
import { MemberRequests } from './requests.ts';
import { REQUESTS, type Step, slowestRow } from './result.ts';

export interface RunPorts {
	readonly interrupt: AbortSignal;
	readonly warn: Context['warn'];
	readonly note: (text: string) => void;
}

/** Lets the watchers start, and the JIT compile the request path. */
const WARM_UP_MILLISECONDS = 2_000;
/** A delay of the generator below this share of the limit does not explain a missed step. */
const DELAY_SHARE_MIN = 0.25;

export class Run {
	readonly steps: Step[] = [];
	/** The members' states before the first step, and after each step. */
	readonly states: (readonly MemberState[])[] = [];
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
		this.#stop = anySignal([ports.interrupt, this.#failure.signal]);
	}

	/** Why the run ended early, other than by a signal, or null. */
	get failure(): string | null {
		return this.#failure.signal.aborted ? String(this.#failure.signal.reason) : null;
	}

	/** `states` holds the members' current states. */
	async measure(states: readonly MemberState[]): Promise<void> {
		const links = this.#members.flatMap(({ link }) => link ?? []);
		const { rate, milliseconds } = this.#options;
		const next = this.#historyOf({ rate, milliseconds: milliseconds + WARM_UP_MILLISECONDS });
		const obstacle = quotaObstacle(states, { written: 0, next });
		if (obstacle !== null) {
			throw new Failure(
				EXIT.error,
				`nothing was written, because ${obstacle}; lower --rate, --duration or --value-size, or free up a store that is nearly full`,
			);
		}
		const sessions = links.map(({ session }) => session);
		const lease = await grantLease(sessions);
		try {
			this.#requests = links.map((link) => new MemberRequests(link, this.#options, lease));
			await this.#prepare();
			await this.#load({ rate, milliseconds: Math.min(milliseconds, WARM_UP_MILLISECONDS), limitMilliseconds: null }, 'Warming up');
			this.states.push(await readStates(this.#members));
			await this.#runSteps(next);
		} finally {
			for (const requests of this.#requests) {
				requests.stopWatching();
			}
			if (!(await revokeLease(sessions, lease))) {
				this.#ports.warn(`Warning: the lease could not be revoked. Its keys expire once the cluster has had a leader for ${TTL_SECONDS} s.`);
			}
		}
	}

	async #prepare(): Promise<void> {
		await Promise.all(this.#requests.map((requests) => requests.prepare()));
		if (this.#requests.every(({ refusals }) => refusals.has('put'))) {
			const error = this.#requests[0]?.refusals.get('put');
			throw new Failure(EXIT.error, `cannot write below ${this.#options.prefix}: ${textOfError(error)}${accessHint(error)}`);
		}
		for (const { link, refusals } of this.#requests.filter((each) => each.refusals.size > 0)) {
			const { name } = this.#members.find(({ id }) => id === link.id) ?? { name: link.id };
			const titles = [...[...refusals.keys()].map((request) => REQUESTS[request]), REQUESTS.watch];
			this.#ports.note(`Not measured at ${name}: ${listOf(titles)} (${textOfError([...refusals.values()][0])}).`);
		}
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
			const obstacle = 2 * rate > RATE_MAX ? `the highest rate is ${RATE_MAX}` : quotaObstacle(states, { written, next });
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
			const hasErrors = step.rows.some(({ max }) => max === null);
			const isOwnFault = !hasErrors && hasFallenBehind(step) && step.generator.delayMax > DELAY_SHARE_MIN * limitMilliseconds;
			return isOwnFault ? `${verdict} This machine fell behind in the last step, so the cluster may sustain more.` : verdict;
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
				fail('its lease expired or was revoked');
			} else if (error instanceof RpcError && error.message === CODES.no_space.text) {
				fail(textOfError(error));
			}
		};
		const load = new Load(this.#requests, pace, { stop: this.#stop, fail, onPutError, onProgress: (done) => progress.update(done) });
		return load.run().finally(() => progress.end());
	}

	#historyOf({ rate, milliseconds }: Pick<Pace, 'rate' | 'milliseconds'>): number {
		const members = this.#members.filter(({ link }) => link !== null).length;
		return historyBytes(members * Math.ceil((rate * milliseconds) / MILLISECONDS_PER_SECOND), this.#options);
	}
}

function missesLimit(step: Step, limitMilliseconds: number): boolean {
	return (slowestRow(step)?.p99 ?? Number.POSITIVE_INFINITY) > limitMilliseconds;
}
