/** The accidents of the current step: those that wait for a command or a restart, and the faults that they have left in place. */
import { delay } from '../support/eventually.ts';
import type { Drill } from './drill.ts';
import type { Attempt } from './operator.ts';
import type { Accident, Leftover, Procedure, Step } from './plan.ts';
import type { Server } from './site/server.ts';

interface Fault {
	readonly notBefore: number;
	end(): Promise<void> | void;
}

export class Faults {
	readonly #drill: Drill;
	#step: Step | null = null;
	/** `skips` counts down the commands and restarts that the accident lets pass. */
	#waiting: { readonly accident: Accident; skips: number }[] = [];
	#active: Fault[] = [];
	/** The accidents that have happened, each as `procedure+accident`. */
	readonly met = new Set<string>();

	constructor(drill: Drill) {
		this.#drill = drill;
	}

	get procedure(): Procedure {
		return this.#step.procedure;
	}

	get isCalm(): boolean {
		return this.#active.length === 0;
	}

	/** True if an accident of the current step needs this leftover. */
	needs(leftover: Leftover): boolean {
		return this.#step.accidents.some(({ accident }) => accident.needs === leftover);
	}

	/** Records a fault that lasts until it blocks the operator or the step ends, but at least for the given time. */
	keep(seconds: number, end: Fault['end']): void {
		this.#active.push({ notBefore: performance.now() + 1_000 * seconds, end });
	}

	async endAll(): Promise<void> {
		for (const { notBefore, end } of this.#active.splice(0)) {
			await delay(Math.max(0, notBefore - performance.now()));
			await end();
		}
	}

	async runStep(step: Step): Promise<void> {
		const { commands, restarts } = step.procedure;
		const at = (time: string) => step.accidents.filter(({ when }) => when === time).map(({ accident }) => accident);
		this.#step = step;
		await this.#strikeAll(at('before'), null);
		this.#waiting = at('during').map((accident) => {
			return { accident, skips: this.#drill.dice.below(accident.mishandle === undefined ? commands + restarts : commands) };
		});
		await step.procedure.run(this.#drill);
		const missed = this.#waiting.splice(0).flatMap(({ accident }) => (accident.strike === undefined ? [] : [accident]));
		await this.#strikeAll([...missed, ...at('after')], null);
		await this.endAll();
	}

	/** Starts a command. Returns the attempt whose result the operator goes by. */
	async duringCommand(server: Server | null, start: () => Attempt): Promise<Attempt> {
		const [accident] = this.#takeDue('mishandle', 1);
		if (accident !== undefined) {
			this.#record(accident);
		}
		const [attempt] = await Promise.all([accident === undefined ? start() : accident.mishandle(this.#drill, start), this.strikeSoon(server)]);
		return attempt;
	}

	/** Must be called when a command or a start has just begun on this server. */
	async strikeSoon(server: Server | null): Promise<void> {
		const due = this.#takeDue('strike', this.#waiting.length);
		if (due.length > 0) {
			await this.#drill.shortWhile();
			await this.#strikeAll(due, server);
		}
	}

	#takeDue(kind: 'strike' | 'mishandle', countMax: number): readonly Accident[] {
		const due = this.#waiting.filter((each) => each.accident[kind] !== undefined && each.skips-- <= 0).slice(0, countMax);
		this.#waiting = this.#waiting.filter((each) => !due.includes(each));
		return due.map(({ accident }) => accident);
	}

	async #strikeAll(accidents: readonly Accident[], involved: Server | null): Promise<void> {
		const { dice, site } = this.#drill;
		for (const accident of accidents) {
			const any = dice.pick(site.members);
			const victim = dice.oneIn(3) ? any : (involved ?? (await site.leaderLast()).at(dice.pick([0, -1])));
			if (await accident.strike(this.#drill, victim)) {
				this.#record(accident);
			}
		}
	}

	#record({ name }: Accident): void {
		this.met.add(`${this.#step.procedure.name}+${name}`);
	}
}
