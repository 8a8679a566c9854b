/** Runs one step of `bench` as an open loop: requests are sent on a fixed schedule, whether or not the earlier ones have their responses. */
import { setImmediate as nextIteration, setTimeout as pause } from 'node:timers/promises';
import { MILLISECONDS_PER_SECOND } from '../../../base/duration.ts';
import { quantile } from '../../../base/quantile.ts';
import { GRPC, RpcError } from '../../../clients/library/rpc-error.ts';
import type { MemberRequests } from './requests.ts';
import { LATE_MILLISECONDS, MISSES_SHARE_MAX, REQUEST_NAMES, type RequestName, type SentRequest, type Step } from './result.ts';
import { rounded, Series } from './series.ts';

export interface Pace {
	readonly rate: number;
	readonly milliseconds: number;
	/** The step ends early once a p99 is certain to exceed this limit, so that an overload does not last. */
	readonly limitMilliseconds: number | null;
}

export interface LoadPorts {
	readonly stop: AbortSignal;
	/** Ends the run, and aborts `stop`. */
	readonly fail: (reason: string) => void;
	readonly onPutError: (error: unknown) => void;
	readonly onProgress: (milliseconds: number) => void;
}

interface Target {
	readonly member: MemberRequests;
	readonly name: SentRequest;
}

/**
 * Timers have a granularity of a millisecond, which is more than some requests take. A request is therefore sent up to this much before its
 * scheduled start, and its latency counts from the earlier of the two times.
 */
const EARLY_MILLISECONDS = 2;
/** For each member. Further requests count as unanswered, and are not sent. */
const IN_FLIGHT_MAX = 2_000;
/** A generator that is behind handles responses after this many requests. */
const BURST_MAX = 8;
/** Without this limit, a rate that this machine cannot generate would prolong the run at full speed. */
const DELAY_SECONDS_MAX = 10;
const MICROSECONDS_PER_MILLISECOND = 1_000;

export class Load {
	readonly #members: readonly MemberRequests[];
	readonly #pace: Pace;
	readonly #ports: LoadPorts;
	readonly #series = new Map<string, Series>();
	readonly #inFlight = new Map<MemberRequests, Set<Promise<void>>>();
	/** How long after its scheduled start each request was sent. */
	readonly #delays: number[] = [];
	readonly #elections: number[] = [];
	readonly #startedAt = performance.now();
	#term = 0;
	#hasMissed = false;

	constructor(members: readonly MemberRequests[], pace: Pace, ports: LoadPorts) {
		this.#members = members;
		this.#pace = pace;
		this.#ports = ports;
	}

	/** Returns once every request has succeeded, failed or timed out. */
	async run(): Promise<Step> {
		const { rate, milliseconds } = this.#pace;
		const targets = this.#members.flatMap((member) => member.kinds.map((name) => ({ member, name })));
		const interval = MILLISECONDS_PER_SECOND / rate / targets.length;
		const cpuBefore = process.cpuUsage();
		let sent = 0;
		for (const target of shuffledRounds(targets, Math.ceil((rate * milliseconds) / MILLISECONDS_PER_SECOND))) {
			const due = this.#startedAt + sent * interval;
			await until(due, sent % BURST_MAX === 0);
			if (performance.now() - due > DELAY_SECONDS_MAX * MILLISECONDS_PER_SECOND) {
				this.#ports.fail(`this machine fell more than ${DELAY_SECONDS_MAX} s behind the schedule`);
			}
			if (this.#ports.stop.aborted || this.#hasMissed) {
				break;
			}
			this.#send(target, due);
			this.#ports.onProgress(++sent * interval);
		}
		await Promise.all([...this.#inFlight.values()].flatMap((requests) => [...requests]));
		const rows = REQUEST_NAMES.flatMap((request) =>
			this.#members.flatMap(({ link: { id } }) => {
				const series = this.#series.get(`${id} ${request}`);
				return series === undefined ? [] : [{ member: id, request, ...series.figures() }];
			}),
		);
		const { user, system } = process.cpuUsage(cpuBefore);
		const cpuMilliseconds = rounded((user + system) / MICROSECONDS_PER_MILLISECOND / Math.max(1, sent)) ?? 0;
		const generator = { ...summarizeDelays(this.#delays), cpuMilliseconds };
		return { rate, seconds: Math.round(sent * interval) / MILLISECONDS_PER_SECOND, rows, generator, elections: this.#elections };
	}

	#send({ member, name }: Target, due: number): void {
		const now = performance.now();
		this.#delays.push(Math.max(0, now - due));
		const inFlight = this.#inFlight.getOrInsertComputed(member, () => new Set<Promise<void>>());
		const track = (request: RequestName, outcome: Promise<void>): void => {
			const series = this.#series.getOrInsertComputed(`${member.link.id} ${request}`, () => new Series(this.#pace.limitMilliseconds));
			const recorded = this.#record(series, outcome, { due, from: Math.min(now, due) }).then(() => void inFlight.delete(recorded));
			inFlight.add(recorded);
		};
		if (inFlight.size >= IN_FLIGHT_MAX) {
			const error = new RpcError(GRPC.deadlineExceeded, `not sent, because ${IN_FLIGHT_MAX} requests had no response yet`, 'unsent');
			for (const request of name === 'put' && member.isWatching ? ([name, 'watch'] as const) : [name]) {
				track(request, Promise.reject(error));
			}
			return;
		}
		const { response, event } = member.send(name);
		track(
			name,
			response.then((term) => this.#noteTerm(term)),
		);
		if (name === 'put') {
			response.catch(this.#ports.onPutError);
		}
		if (event !== null) {
			track('watch', event);
		}
	}

	async #record(series: Series, outcome: Promise<void>, { due, from }: { readonly due: number; readonly from: number }): Promise<void> {
		const { rate, milliseconds, limitMilliseconds } = this.#pace;
		const second = (due - this.#startedAt) / MILLISECONDS_PER_SECOND;
		try {
			await outcome;
			series.record({ second, milliseconds: performance.now() - from });
		} catch (error) {
			series.recordError(second, error);
		}
		const planned = Math.ceil((rate * milliseconds) / MILLISECONDS_PER_SECOND);
		this.#hasMissed ||= limitMilliseconds !== null && series.misses > MISSES_SHARE_MAX * planned;
	}

	#noteTerm(term: number): void {
		if (this.#term !== 0 && term > this.#term) {
			this.#elections.push(Math.round(performance.now() - this.#startedAt) / MILLISECONDS_PER_SECOND);
		}
		this.#term = Math.max(this.#term, term);
	}
}

function summarizeDelays(delays: readonly number[]): Step['generator'] {
	const sorted = delays.toSorted((a, b) => a - b);
	const at = (share: number): number => rounded(quantile(sorted, share)) ?? 0;
	const late = sorted.filter((delay) => delay > LATE_MILLISECONDS).length;
	return { requests: sorted.length, late, delayMax: at(1), delays: { p50: at(0.5), p99: at(0.99) } };
}

/** Yields each target once per round. In a fixed order, a get would always follow a put by the same time, which would bias its latency. */
function* shuffledRounds(targets: readonly Target[], rounds: number): Generator<Target, void, undefined> {
	for (let round = 0; round < rounds; round++) {
		const left = [...targets];
		while (left.length > 0) {
			yield* left.splice(Math.floor(Math.random() * left.length), 1);
		}
	}
}

async function until(due: number, mustYield: boolean): Promise<void> {
	const left = due - performance.now();
	if (left >= EARLY_MILLISECONDS) {
		await pause(Math.floor(left) - 1);
	} else if (mustYield) {
		await nextIteration();
	}
}
