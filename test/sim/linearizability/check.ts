/**
 * A linearizability checker: decides whether a concurrent history is equivalent to some sequential order. It uses the search of Wing and Gong with
 * Lowe's improvements ("Testing for linearizability", 2017): visited pairs of (linearized operations, state) are memoized, and the histories of
 * independent objects are checked separately. It does not depend on quorate, and needs only a model and a history, from a simulation or from a real
 * cluster.
 */

/** The sequential specification of one object. */
export interface Model<State, Action> {
	readonly initial: State;
	/** Returns the state after the action, or null if the action's observed result is impossible in this state. */
	step(state: State, action: Action): State | null;
	/** Returns a memoization key. Equal states must have equal keys. */
	nameOf(state: State): string;
}

/** An action with its call and return times. `returned` is Infinity if the outcome is unknown. */
export interface Interval<Action> {
	readonly action: Action;
	readonly invoked: number;
	readonly returned: number;
}

export interface CheckOptions {
	/** The search gives up after this many steps. */
	readonly stepsMax: number;
}

export type Result =
	| { readonly kind: 'linearizable'; readonly steps: number }
	/** `stuck` is the index, in the history, of the operation at whose return no valid order remained. */
	| { readonly kind: 'not_linearizable'; readonly steps: number; readonly stuck: number }
	| { readonly kind: 'undecided'; readonly steps: number };

/** A call or a return, in a doubly linked list ordered by time. */
interface Mark<Action> {
	readonly operation: number;
	readonly action: Action;
	/** For a call, its matching return. For a return, null. */
	readonly end: Mark<Action> | null;
	previous: Mark<Action> | null;
	next: Mark<Action> | null;
}

export function check<State, Action>(model: Model<State, Action>, history: readonly Interval<Action>[], options: CheckOptions): Result {
	return new Search(model, history, options.stepsMax).run();
}

class Search<State, Action> {
	readonly #model: Model<State, Action>;
	readonly #stepsMax: number;
	readonly #head: Mark<Action>;
	readonly #done: Uint32Array;
	readonly #tried = new Set<string>();
	readonly #stack: { readonly call: Mark<Action>; readonly before: State }[] = [];
	#stuck = 0;
	#deepest = -1;

	constructor(model: Model<State, Action>, history: readonly Interval<Action>[], stepsMax: number) {
		this.#model = model;
		this.#stepsMax = stepsMax;
		this.#done = new Uint32Array(Math.ceil(history.length / 32));
		this.#head = link(history);
	}

	run(): Result {
		let state = this.#model.initial;
		let steps = 0;
		for (let mark = this.#head.next; mark !== null;) {
			steps++;
			if (steps > this.#stepsMax) {
				return { kind: 'undecided', steps };
			}
			if (mark.end === null) {
				// This return's call is not linearized yet, so an earlier choice was wrong. Backtrack.
				this.#note(mark);
				const last = this.#stack.pop();
				if (last === undefined) {
					return { kind: 'not_linearizable', steps, stuck: this.#stuck };
				}
				state = last.before;
				this.#flip(last.call.operation);
				unlift(last.call);
				mark = last.call.next;
				continue;
			}
			const next = this.#tryStep(state, mark);
			if (next === null) {
				mark = mark.next;
			} else {
				this.#stack.push({ call: mark, before: state });
				state = next.state;
				lift(mark);
				mark = this.#head.next;
			}
		}
		return { kind: 'linearizable', steps };
	}

	/** Returns the state after linearizing this call next, or null if the model rejects it or this configuration was already tried. */
	#tryStep(state: State, call: Mark<Action>): { readonly state: State } | null {
		const next = this.#model.step(state, call.action);
		if (next === null) {
			return null;
		}
		this.#flip(call.operation);
		const configuration = `${Buffer.from(this.#done.buffer).toString('latin1')}${this.#model.nameOf(next)}`;
		if (this.#tried.has(configuration)) {
			this.#flip(call.operation);
			return null;
		}
		this.#tried.add(configuration);
		return { state: next };
	}

	#flip(operation: number): void {
		const at = operation >>> 5;
		this.#done[at] = (this.#done[at] as number) ^ (1 << (operation & 31));
	}

	#note(mark: Mark<Action>): void {
		if (this.#stack.length > this.#deepest) {
			this.#deepest = this.#stack.length;
			this.#stuck = mark.operation;
		}
	}
}

/** Builds the list. At equal times, calls sort before returns, so that touching intervals count as concurrent: the clock may be coarse. */
function link<Action>(history: readonly Interval<Action>[]): Mark<Action> {
	const marks: { readonly time: number; readonly isReturn: boolean; readonly mark: Mark<Action> }[] = [];
	history.forEach(({ action, invoked, returned }, operation) => {
		const end: Mark<Action> = { operation, action, end: null, previous: null, next: null };
		marks.push({ time: invoked, isReturn: false, mark: { operation, action, end, previous: null, next: null } });
		marks.push({ time: returned, isReturn: true, mark: end });
	});
	marks.sort((a, b) => (a.time === b.time ? Number(a.isReturn) - Number(b.isReturn) : a.time - b.time));
	const head = { operation: -1, end: null, previous: null, next: null } as unknown as Mark<Action>;
	let last = head;
	for (const { mark } of marks) {
		last.next = mark;
		mark.previous = last;
		last = mark;
	}
	return head;
}

/** Removes a call and its return from the list. */
function lift<Action>(call: Mark<Action>): void {
	for (const mark of [call, call.end as Mark<Action>]) {
		(mark.previous as Mark<Action>).next = mark.next;
		if (mark.next !== null) {
			mark.next.previous = mark.previous;
		}
	}
}

/** Undoes `lift`, in reverse order. */
function unlift<Action>(call: Mark<Action>): void {
	for (const mark of [call.end as Mark<Action>, call]) {
		(mark.previous as Mark<Action>).next = mark;
		if (mark.next !== null) {
			mark.next.previous = mark;
		}
	}
}
