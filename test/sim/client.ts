/** A simulated KV client. It sends one request at a time to a random member, waits until its own timeout, and never retries a request. */

import type { Slot } from '../../src/base/brand.ts';
import { CODES } from '../../src/base/error-codes.ts';
import { etcdserverpb } from '../../src/protocol/etcdpb/generated/messages.js';
import type { Dice } from './dice.ts';
import { kvOf, type Operation, revisionOf } from './history.ts';
import type { Logins, User } from './logins.ts';
import type { Plan } from './plan.ts';
import type { Process, Respond } from './process.ts';
import type { Request, Requests } from './requests.ts';
import { MILLISECOND, type Timeline } from './timeline.ts';

const BACKOFF = 100 * MILLISECOND;
/** The users of the first clients. All other clients are root. */
const USERS: readonly User[] = ['root', 'app', 'root', '', 'app'];
const ROWS = Object.values(CODES);
/** The error texts that mean an unknown outcome: the request may or may not have taken effect. */
export const UNKNOWN_OUTCOME_ERRORS: ReadonlySet<string> = new Set(
	ROWS.filter(({ code, retryable }) => !retryable && code >= 18 && code <= 22).map(({ text }) => text),
);

export interface ClientWorld {
	readonly plan: Plan;
	readonly timeline: Timeline;
	readonly requests: Requests;
	readonly logins: Logins;
	/** The members that clients may send requests to. */
	readonly reachable: readonly Slot[];
	readonly isQuiet: boolean;
	processOf(slot: Slot): Process | null;
	onOperationStart(operation: Operation): void;
	onOperationEnd(operation: Operation): void;
	nextOperation(): number;
}

export class Client {
	readonly #number: number;
	readonly #world: ClientWorld;
	readonly #dice: Dice;

	constructor(number: number, world: ClientWorld, dice: Dice) {
		this.#number = number;
		this.#world = world;
		this.#dice = dice;
	}

	/** Sends requests one after another until the world stops all clients. */
	begin(): void {
		this.#world.timeline.after(this.#dice.skewed(this.#world.plan.workload.thinkMicroseconds), () => {
			if (this.#world.isQuiet) {
				return;
			}
			this.send(this.#world.requests.draw(), this.#dice.pick(this.#world.reachable), ({ outcome }) => {
				// Back off after an error, as real clients do.
				this.#world.timeline.after(outcome === 'ok' ? 0 : BACKOFF, () => this.begin());
			});
		});
	}

	send(request: Request, member: Slot, done: (operation: Operation) => void): void {
		const { timeline, plan } = this.#world;
		const operation: Operation = {
			id: this.#world.nextOperation(),
			client: this.#number,
			user: USERS[this.#number] ?? 'root',
			member,
			method: request.method,
			request: request.bytes,
			mayBeStale: request.mayBeStale,
			invoked: timeline.now,
			returned: Number.POSITIVE_INFINITY,
			outcome: 'open',
			response: null,
			errorText: '',
		};
		this.#world.onOperationStart(operation);
		const end = (outcome: Operation['outcome'], errorText: string, response: Uint8Array | null): void => {
			if (operation.outcome !== 'open') {
				return;
			}
			operation.outcome = outcome;
			operation.errorText = errorText;
			operation.response = response;
			operation.returned = outcome === 'unknown' ? Number.POSITIVE_INFINITY : timeline.now;
			this.#learn(operation);
			this.#world.onOperationEnd(operation);
			done(operation);
		};
		timeline.after(this.#dice.skewed(200), () => this.#arrive(operation, end));
		timeline.after(plan.workload.timeoutMicroseconds, () => end('unknown', 'client timeout', null));
	}

	#arrive(operation: Operation, end: (outcome: Operation['outcome'], errorText: string, response: Uint8Array | null) => void): void {
		const { timeline } = this.#world;
		const process = this.#world.processOf(operation.member);
		if (process === null) {
			end('refused', 'connection refused', null);
			return;
		}
		const workerId = this.#dice.below(process.api.length);
		const respond: Respond = (status, errorText, response) => {
			timeline.after(this.#dice.skewed(200), () => {
				if (status === 0) {
					end('ok', '', response);
				} else {
					end(UNKNOWN_OUTCOME_ERRORS.has(errorText) ? 'unknown' : 'refused', errorText, null);
				}
			});
		};
		process.request(workerId, `/etcdserverpb.KV/${operation.method}`, operation.request, respond, operation.user);
	}

	#learn(operation: Operation): void {
		if (operation.response === null) {
			return;
		}
		const { requests } = this.#world;
		requests.seen = Math.max(requests.seen, revisionOf(operation));
		if (operation.method === 'Range') {
			for (const message of etcdserverpb.RangeResponse.decode(operation.response).kvs ?? []) {
				const kv = kvOf(message);
				requests.values.set(kv.key, kv.value);
			}
		}
	}
}
