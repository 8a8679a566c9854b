/** Draws a cluster and a sequence of actions from a seed. Each file in procedures/ and accidents/ is one action. */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Dice } from '../sim/dice.ts';
import type { Drill } from './drill.ts';
import type { Attempt } from './operator.ts';
import type { Server } from './site/server.ts';

export interface Shape {
	readonly members: number;
	readonly placement: string;
	/** If false, the members run with `--tuning off`. */
	readonly isTuned: boolean;
	/** Mutual TLS on both ports, and authentication. */
	readonly isSecure: boolean;
	readonly hasWalDisk: boolean;
	readonly hasBackups: boolean;
	readonly hasTightQuota: boolean;
	readonly diskMegabytes: number;
	readonly dataMegabytes: number;
	/** If true, some members start with the last release. */
	readonly startsMixed: boolean;
	readonly startsAsEtcd: boolean;
	readonly pace: 'idle' | 'trickling' | 'busy';
	/** The links between the members, from the end of the setup on. */
	readonly links: 'good' | 'lossy' | 'thin';
}

/** What a procedure can leave behind: the machine of a former member, or the machines of the whole cluster before a restore. */
export type Leftover = 'oldMachine' | 'oldSite';

export interface Procedure {
	readonly name: string;
	/** What the cluster must have. */
	readonly needs?: Partial<Shape>;
	readonly membersMin?: number;
	/** The usual numbers of commands and of restarts, among which the target of an accident is drawn. */
	readonly commands: number;
	readonly restarts: number;
	/** True if it must not end a member whose disk is nearly full. */
	readonly freesSpace?: boolean;
	readonly leaves?: Leftover;
	run(drill: Drill): Promise<void>;
}

/** An accident either strikes a server, or changes how a command is run. */
export interface Accident {
	readonly name: string;
	readonly needs?: Leftover;
	/** True if it happens only after the procedure. */
	readonly comesAfter?: boolean;
	/** Returns false if the accident is impossible now, or excluded by the guarantees. */
	strike?(drill: Drill, victim: Server): Promise<boolean>;
	mishandle?(drill: Drill, start: () => Attempt): Promise<Attempt>;
}

export interface Step {
	readonly procedure: Procedure;
	readonly accidents: readonly { readonly accident: Accident; readonly when: 'before' | 'during' | 'after' }[];
}

export const PROCEDURES: readonly Procedure[] = await load('procedures', 'procedure');
export const ACCIDENTS: readonly Accident[] = await load('accidents', 'accident');
const STEPS = 3;

export function applies(accident: Accident, procedure: Procedure): boolean {
	return accident.needs === undefined ? accident.mishandle === undefined || procedure.commands > 0 : accident.needs === procedure.leaves;
}

export function drawPlan(seed: number): { readonly shape: Shape; readonly steps: readonly Step[] } {
	const dice = new Dice(seed);
	const drawn = dice.shuffled(PROCEDURES).slice(0, STEPS);
	// The takeover can only come first.
	const procedures = drawn.toSorted((a, b) => Number(b.needs?.startsAsEtcd === true) - Number(a.needs?.startsAsEtcd === true));
	const shape: Omit<Shape, 'links'> = {
		members: Math.max(dice.pick([1, 1, 3, 3, 3, 3, 5]), ...procedures.map(({ membersMin = 1 }) => membersMin)),
		placement: dice.pick(['single', 'own']),
		isTuned: (process.env['DRILL_TUNING'] ?? (seed % 4 < 2 ? 'auto' : 'off')) === 'auto',
		isSecure: dice.oneIn(3),
		hasWalDisk: dice.oneIn(3),
		hasBackups: dice.oneIn(4),
		hasTightQuota: dice.oneIn(4),
		diskMegabytes: dice.pick([512, 8_192]),
		dataMegabytes: dice.pick([1, 1, 24]),
		startsMixed: dice.oneIn(8),
		startsAsEtcd: false,
		pace: dice.pick(['idle', 'trickling', 'trickling', 'busy']),
		...Object.assign({}, ...procedures.map(({ needs }) => needs)),
	};
	const steps = procedures.map((procedure) => drawStep(procedure, dice));
	return { shape: { ...shape, links: dice.pick(['good', 'good', 'lossy', 'thin']) }, steps };
}

function drawStep(procedure: Procedure, dice: Dice): Step {
	const possible = ACCIDENTS.filter((accident) => applies(accident, procedure));
	const whenOf = ({ mishandle, comesAfter }: Accident) => {
		if (comesAfter === true) {
			return 'after';
		}
		return mishandle === undefined ? dice.pick(['before', 'before', 'during', 'during', 'after']) : 'during';
	};
	const accidents = dice.shuffled(possible).slice(0, dice.between(1, 3));
	return { procedure, accidents: accidents.map((accident) => ({ accident, when: whenOf(accident) })) };
}

function load(folder: string, exported: string) {
	const directory = join(import.meta.dirname, folder);
	const files = readdirSync(directory).sort();
	return Promise.all(files.map(async (file) => ({ name: basename(file, '.ts'), ...(await import(join(directory, file)))[exported] })));
}
