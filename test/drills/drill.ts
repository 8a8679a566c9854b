/** One drill: it sets up a cluster, runs the drawn steps with clients, and checks the result of each. */
import { Dice } from '../sim/dice.ts';
import { delay } from '../support/eventually.ts';
import { checkAtRest, checkDoctor, checkStores } from './checks.ts';
import { Clients } from './clients/clients.ts';
import { Faults } from './faults.ts';
import { Operator } from './operator.ts';
import type { Shape, Step } from './plan.ts';
import type { Report } from './report.ts';
import { Site } from './site/site.ts';
import { setUp } from './tasks/setup.ts';

export class Drill {
	readonly dice: Dice;
	readonly site: Site;
	readonly clients: Clients;
	readonly faults = new Faults(this);
	readonly operator = new Operator(this);

	constructor(seed: number, shape: Shape, report: Report) {
		this.dice = new Dice(seed).fork();
		this.site = new Site(shape, report);
		this.clients = new Clients(this.site);
	}

	/** Waits for a time that can fall into a quick command, or into the start of a member. */
	shortWhile(): Promise<void> {
		return delay(this.dice.below(this.dice.pick([150, 600, 2_000])));
	}

	async run(steps: readonly Step[]): Promise<void> {
		await setUp(this);
		this.site.applyLinks();
		this.clients.start();
		await this.operator.until('a client to hold the lock', () => this.clients.lock.grants > 0);
		for (const step of steps) {
			await checkStores(this);
			const accidents = step.accidents.map(({ accident, when }) => `${accident.name} ${when}`);
			this.site.report.comment(`STEP ${step.procedure.name}, with ${accidents.join(', ')}`);
			await this.faults.runStep(step);
		}
		await checkStores(this);
		await checkDoctor(this);
		// A damaged directory can go unnoticed for as long as its member runs.
		this.site.report.comment('all members restart');
		await Promise.all(this.site.members.map(({ service }) => service.kill()));
		await checkStores(this);
		await checkAtRest(this);
	}
}
