/** Defines a job: a fixed amount of work that is timed from its first request to its last response, and that fails if a result is wrong. */
import { JOBS_PREFIX, type SetupName, type Target } from './setups.ts';

export interface Job {
	readonly setup: SetupName;
	/** Called before each run, and not timed. `size` scales the job, and is 1 by default. */
	prepare(target: Target, run: { readonly name: string; readonly size: number }): Promise<Run>;
}

export interface Run {
	work(): Promise<unknown>;
	/** Checks the effect of the work, or cleans up. It is not timed. */
	finish?(): Promise<unknown>;
}

export type Jobs = Readonly<Record<string, Job>>;

/** `clients` clients run a step `count` times in total. `items` is the size of one step, such as the keys of a list. */
export interface Shape {
	readonly count: number;
	readonly clients?: number;
	readonly items?: number;
	readonly valueBytes?: number;
}

const VALUE_BYTES = 100;

/** The size scales the items of a job that has them, and otherwise its count. */
export function scaled({ count, clients = 1, items, valueBytes = VALUE_BYTES }: Shape, size: number): Required<Shape> {
	const scale = (value: number): number => Math.ceil(value * size);
	return items === undefined ? { count: scale(count), clients, items: 1, valueBytes } : { count, clients, items: scale(items), valueBytes };
}

/** A job of the load generator. `work` names a function in bench/stock-client/job-*.go. */
export function stock(work: string, shape: Shape & { readonly at?: 'follower'; readonly user?: string }, setup: SetupName = 'one'): Job {
	const prepare: Job['prepare'] = async (target, { name, size }) => {
		const endpoint = shape.at === 'follower' ? (await target.session.cluster.follower()).endpoint : await target.endpoint();
		const job = { work, ...scaled(shape, size), prefix: `${JOBS_PREFIX}${name}/`, endpoint, user: shape.user ?? '' };
		const send = async (mode: 'prepare-job' | 'run-job' | 'finish-job'): Promise<void> => {
			const { error } = await target.session.driver.run<{ readonly error: string }>({ mode, job });
			if (error !== '') {
				throw new Error(error);
			}
		};
		await send('prepare-job');
		return { work: () => send('run-job'), finish: () => send('finish-job') };
	};
	return { setup, prepare };
}

/** Runs the steps of a job whose client is not the load generator. */
export async function repeat(
	{ count, clients }: { readonly count: number; readonly clients: number },
	step: (i: number) => Promise<unknown>,
): Promise<void> {
	const runClient = async (client: number): Promise<void> => {
		for (let i = client; i < count; i += clients) {
			await step(i);
		}
	};
	await Promise.all(Array.from({ length: clients }, (_, client) => runClient(client)));
}
