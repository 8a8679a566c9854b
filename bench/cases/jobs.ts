/** `npm run bench -- load jobs`: times bulk operations against the latest etcd, each from its first request to its last response. */
import { fillManyKeys, manyKey } from '../../test/support/loads/many-keys.ts';
import { usageOf } from '../../test/support/processes/usage.ts';
import { LARGE_QUOTA, manyKeysOption } from '../harness/loads.ts';
import { integer, keysOf, type SET_UP, someOf, text, type Values } from '../harness/options.ts';
import type { Report } from '../harness/report.ts';
import type { Measured } from '../harness/results.ts';
import { type Session, secondsOf, withSessions } from '../harness/session.ts';
import { Caller } from './caller.ts';

/** A member that holds the keys of the jobs. */
interface Filled {
	readonly name: string;
	readonly session: Session;
	readonly caller: Caller;
	readonly keys: number;
	/** The revision at which every key had been written once. A tenth of the keys were overwritten later. */
	readonly revision: number;
}

interface Job {
	/** Called before and after each run, and not timed. */
	readonly prepare?: (filled: Filled) => Promise<unknown>;
	readonly cleanUp?: (filled: Filled) => Promise<unknown>;
	readonly work: (filled: Filled) => Promise<unknown>;
}

const VALUE_BYTES = 100;
const TXN_KEYS = 20_000;
const FIRST_PAGES = { pages: 20, limit: 500 };
const LEASES = { keys: 5_000, clients: 50 };

const grant = ({ session }: Filled) => session.driver.run({ mode: 'grant-each', ...LEASES });
const renew = ({ session }: Filled) => session.driver.run({ mode: 'renew-each', ...LEASES });
const revoke = ({ session }: Filled) => session.driver.run({ mode: 'revoke-each', ...LEASES });

/** Ordered so that no job removes data that a later job needs. */
const JOBS = {
	count: { work: ({ caller }) => caller.range({ count_only: true }) },
	'count-old': { work: ({ caller, revision }) => caller.range({ count_only: true, revision }) },
	pages: { work: (filled) => paginate(filled, FIRST_PAGES) },
	'pages-old': { work: (filled) => paginate(filled, { ...FIRST_PAGES, revision: filled.revision }) },
	list: { work: ({ caller }) => caller.range({}) },
	'list-by-pages': { work: (filled) => paginate(filled, { pages: filled.keys / 1_000, limit: 1_000 }) },
	'range-stream': { work: ({ caller }) => caller.rangeStream() },
	snapshot: { work: ({ caller }) => caller.snapshot() },
	history: { work: ({ caller, keys }) => caller.history(keys) },
	txns: { work: ({ session, keys }) => fill(session, Math.min(keys, TXN_KEYS)) },
	'lease-grant': { work: grant, cleanUp: revoke },
	'lease-renew': { prepare: grant, work: renew, cleanUp: revoke },
	'lease-revoke': { prepare: grant, work: revoke },
	delete: { prepare: ({ session, keys }) => fill(session, keys), work: ({ caller }) => caller.deleteAll() },
} satisfies Readonly<Record<string, Job>>;

export const JOB_NAMES = keysOf(JOBS);
export const JOB_OPTIONS = {
	jobs: someOf(JOB_NAMES),
	keys: manyKeysOption(100_000),
	runs: integer(9, 1, 'alternating runs, after one warm-up run'),
	placement: text('NAME', 'auto', "quorate's placement"),
};

export async function measureJobs(report: Report, options: Values<typeof JOB_OPTIONS & typeof SET_UP>): Promise<void> {
	const etcd = { ...options, ...LARGE_QUOTA, system: 'etcd', connections: 1 };
	await withSessions([{ ...etcd, system: options.placement, name: 'quorate' }, etcd], async (sessions) => {
		const systems: Filled[] = [];
		for (const session of sessions) {
			systems.push(await populate(session, options.keys));
		}
		for (const step of options.jobs) {
			await measureJob(report, { step, systems, runs: options.runs, warmUps: 1 });
		}
	});
}

export async function populate(session: Session, keys: number): Promise<Filled> {
	await fill(session, keys);
	const { revision } = await session.member.client.range(manyKey(0));
	await fill(session, 100 * Math.ceil(keys / 1_000));
	return { name: session.name, session, caller: new Caller(session.member.clientUrl), keys, revision };
}

export async function measureJob(
	report: Report,
	plan: { readonly step: keyof typeof JOBS; readonly systems: readonly Filled[]; readonly runs: number; readonly warmUps: number },
): Promise<void> {
	const job: Job = JOBS[plan.step];
	const measure = async (filled: Filled, run: number): Promise<Measured> => {
		const { client, pids } = filled.session.member;
		// Advance the revision, so that no server can reuse a cached response to the same request.
		await client.put(manyKey(0), String(run));
		await job.prepare?.(filled);
		const before = usageOf(pids).cpuSeconds;
		const time = 1_000 * (await secondsOf(() => job.work(filled)));
		const cpuTime = 1_000 * (usageOf(pids).cpuSeconds - before);
		await job.cleanUp?.(filled);
		return { figures: { time, cpuTime } };
	};
	for (let run = 0; run < plan.warmUps; run++) {
		for (const filled of plan.systems) {
			await measure(filled, run);
		}
	}
	await report.alternate(plan, measure);
}

function fill({ member }: Session, keys: number): Promise<void> {
	return fillManyKeys(member.clientUrl, { keys, versions: 1, valueBytes: VALUE_BYTES });
}

/** Reads consecutive pages, like a client that paginates a list. */
async function paginate({ caller, keys }: Filled, { pages, ...fields }: typeof FIRST_PAGES & { readonly revision?: number }): Promise<void> {
	for (let page = 0; page < pages; page++) {
		await caller.range({ ...fields, key: Buffer.from(manyKey((page * fields.limit) % keys)) });
	}
}
