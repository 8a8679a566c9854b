/**
 * Measures the load of one thread and its actors: busy time, messages and actor loop iterations. To keep the overhead low, the clock is read only
 * when a different actor starts running, not for each message.
 */

import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { exponentialBounds, Histogram } from '../../base/histogram.ts';
import { counter, gauge, histogram, type Labels, type Metric } from '../../base/metric.ts';
import type { Address } from '../../config/settings/roles.ts';
import type { Load } from '../../protocol/control-messages.ts';

export class ActorMeter {
	messages = 0;
	milliseconds = 0;
}

const NO_LOAD = { busy: 0, turns: 0, messages: 0, messagesPerTurnMax: 0, turnMillisecondsMax: 0 };

export class LoadMeter {
	readonly #iterationSeconds = new Histogram(exponentialBounds(0.00002, 2, 20));
	readonly #batchMessages = new Histogram(exponentialBounds(1, 2, 14));
	#busy = 0;
	#iterations = 0;
	#cut = 0;
	/** The meter of the running actor, and the time at which that actor started running. */
	#current: ActorMeter | null = null;
	#since = 0;
	#load = { ...NO_LOAD, since: performance.now() };

	/** Charges subsequent time to `meter`, or to no actor if it is null. Returns the previous meter. */
	charge(meter: ActorMeter | null): ActorMeter | null {
		const before = this.#current;
		if (before !== meter) {
			const now = performance.now();
			if (before !== null) {
				before.milliseconds += now - this.#since;
			}
			this.#since = now;
			this.#current = meter;
		}
		return before;
	}

	/** Records an iteration. `isCut` is true if the iteration reached its message or time limit before all queued work was done. */
	recordIteration(milliseconds: number, messages: number, isCut: boolean): void {
		this.#iterations += 1;
		this.#busy += milliseconds;
		this.#cut += isCut ? 1 : 0;
		this.#iterationSeconds.observe(milliseconds / MILLISECONDS_PER_SECOND);
		this.#batchMessages.observe(messages);
		const load = this.#load;
		load.busy += milliseconds;
		load.turns += 1;
		load.messages += messages;
		load.messagesPerTurnMax = Math.max(load.messagesPerTurnMax, messages);
		load.turnMillisecondsMax = Math.max(load.turnMillisecondsMax, milliseconds);
	}

	/** Returns the load and resets it. */
	takeLoad(): Load {
		const { since, busy, ...load } = this.#load;
		const now = performance.now();
		this.#load = { ...NO_LOAD, since: now };
		return { saturation: busy / Math.max(now - since, 0.001), ...load };
	}

	/** `waiting` counts the messages queued on this thread. Messages still in a channel from another thread are not counted. */
	metrics(actors: readonly (readonly [Address, ActorMeter])[], waiting: number): readonly Metric[] {
		const thread = actors.map(([{ role, workerId }]) => `${role}/${workerId}`).join('+');
		const labels = { thread };
		const ofThread = (value: number) => [{ labels, value }];
		const each = (read: (meter: ActorMeter) => number) =>
			actors.map(([address, meter]) => ({ labels: actorLabels(address, thread), value: read(meter) }));
		return [
			counter(
				'quorate_actor_busy_seconds_total',
				'Time an actor spent working. The rate of this counter is the utilization of the actor.',
				each(({ milliseconds }) => milliseconds / MILLISECONDS_PER_SECOND),
			),
			counter(
				'quorate_actor_messages_total',
				'Messages an actor received.',
				each(({ messages }) => messages),
			),
			counter(
				'quorate_thread_busy_seconds_total',
				'Time a thread spent running its actors. The rate of this counter is the utilization of the thread.',
				ofThread(this.#busy / MILLISECONDS_PER_SECOND),
			),
			counter('quorate_thread_turns_total', 'Actor loop iterations, per thread.', ofThread(this.#iterations)),
			counter(
				'quorate_thread_turns_cut_total',
				'Actor loop iterations that reached --turn-messages or --turn-milliseconds before all queued work was done.',
				ofThread(this.#cut),
			),
			gauge('quorate_thread_mailbox_depth', 'Messages and tasks queued on a thread for its next actor loop iteration.', ofThread(waiting)),
			histogram('quorate_thread_turn_seconds', 'Duration of actor loop iterations.', [[labels, this.#iterationSeconds]]),
			histogram('quorate_thread_batch_messages', 'Messages handled per actor loop iteration.', [[labels, this.#batchMessages]]),
		];
	}
}

function actorLabels({ role, workerId }: Address, thread: string): Labels {
	return { actor: `${role}/${workerId}`, role, thread };
}
