/** The jobs that read or write all keys of a large store. Their client does not decode the responses. */
import assert from 'node:assert/strict';
import { fillManyKeys, MANY_KEYS_RANGE, manyKey } from '../../test/support/loads/many-keys.ts';
import { Caller } from '../cases/caller.ts';
import type { Session } from '../harness/session.ts';
import type { Job, Jobs } from './job.ts';

/** A member that holds the keys of the jobs. */
export interface Filled {
	readonly name: string;
	readonly session: Session;
	readonly caller: Caller;
	readonly keys: number;
	/** The revision at which every key had been written once. A tenth of the keys were overwritten later. */
	readonly revision: number;
}

type Work = (filled: Filled) => Promise<unknown>;

const KEYS = 50_000;
const VALUE_BYTES = 100;
const TXN_KEYS = 20_000;
const FIRST_PAGES = { pages: 20, limit: 500 };

export const BULK_WORKS = {
	count: ({ caller }) => caller.range({ count_only: true }),
	'count-old': ({ caller, revision }) => caller.range({ count_only: true, revision }),
	pages: (filled) => paginate(filled, FIRST_PAGES),
	'pages-old': (filled) => paginate(filled, { ...FIRST_PAGES, revision: filled.revision }),
	list: ({ caller, keys }) => expectValues(caller.range({}), keys),
	'list-by-pages': (filled) => paginate(filled, { pages: filled.keys / 1_000, limit: 1_000 }),
	'range-stream': ({ caller, keys }) => expectValues(caller.rangeStream(), keys),
	snapshot: ({ caller, keys }) => expectBytes(caller.snapshot(), keys),
	history: ({ caller, keys }) => caller.history(keys),
} satisfies Readonly<Record<string, Work>>;

export const BULK_READS: Jobs = Object.fromEntries(Object.entries(BULK_WORKS).map(([name, work]) => [name, bulk(work)]));

/** These jobs change the store, so they follow all others that use it. */
export const BULK_WRITES: Jobs = {
	txns: bulk(({ session, keys }) => fill(session, Math.min(keys, TXN_KEYS))),
	delete: bulk(({ caller }) => caller.deleteAll(), { before: ({ session, keys }) => fill(session, keys), after: expectEmpty }),
};

const filledSessions = new WeakMap<Session, Filled>();

export async function populate(session: Session, keys: number): Promise<Filled> {
	await fill(session, keys);
	const { revision } = await session.member.client.range(manyKey(0));
	await fill(session, 100 * Math.ceil(keys / 1_000));
	return { name: session.name, session, caller: new Caller(session.member.clientUrl), keys, revision };
}

/** Advances the revision, so that no server can reuse a cached response to the same request. */
export async function advance({ session }: Filled): Promise<void> {
	await session.member.client.put(manyKey(0), '.'.repeat(VALUE_BYTES));
}

/** Moves a job to the member with the large store. */
export function onFilled(job: Job): Job {
	return { setup: 'bulk', prepare: (target, run) => fillOnce(target.session, run.size).then(() => job.prepare(target, run)) };
}

function bulk(work: Work, { before = advance, after }: { readonly before?: Work; readonly after?: Work } = {}): Job {
	const prepare: Job['prepare'] = async ({ session }, { size }) => {
		const filled = await fillOnce(session, size);
		await before(filled);
		return { work: () => work(filled), finish: async () => after?.(filled) };
	};
	return { setup: 'bulk', prepare };
}

async function fillOnce(session: Session, size: number): Promise<Filled> {
	const filled = filledSessions.get(session) ?? (await populate(session, 1_000 * Math.ceil((KEYS * size) / 1_000)));
	filledSessions.set(session, filled);
	return filled;
}

function fill({ member }: Session, keys: number): Promise<void> {
	return fillManyKeys(member.clientUrl, { keys, versions: 1, valueBytes: VALUE_BYTES });
}

/** Reads consecutive pages, like a client that paginates a list. */
async function paginate({ caller, keys }: Filled, { pages, ...fields }: typeof FIRST_PAGES & { readonly revision?: number }): Promise<void> {
	for (let page = 0; page < pages; page++) {
		const first = (page * fields.limit) % keys;
		await expectValues(caller.range({ ...fields, key: Buffer.from(manyKey(first)) }), Math.min(fields.limit, keys - first));
	}
}

async function expectEmpty({ session }: Filled): Promise<void> {
	const { count } = await session.member.client.range(MANY_KEYS_RANGE.from, { rangeEnd: MANY_KEYS_RANGE.end, countOnly: true });
	assert.equal(count, 0, 'keys are left after the deletion');
}

function expectValues(response: Promise<number>, count: number): Promise<void> {
	return expectBytes(response, count * VALUE_BYTES);
}

async function expectBytes(response: Promise<number>, bytesMin: number): Promise<void> {
	const bytes = await response;
	if (bytes < bytesMin) {
		throw new Error(`the response has ${bytes} bytes, but needs at least ${bytesMin}`);
	}
}
