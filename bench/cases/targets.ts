/** `npm run bench -- load targets`: checks quorate's performance targets, beside etcd's figures. bench/cases/README.md lists the cases. */
import { setTimeout as pause } from 'node:timers/promises';
import { LeaseStorm } from '../../test/support/loads/lease-storm.ts';
import { fillManyKeys } from '../../test/support/loads/many-keys.ts';
import { withPages } from '../../test/support/monitoring/page-readers.ts';
import { usageOf } from '../../test/support/processes/usage.ts';
import { LARGE_QUOTA, MANY_PREFIX, manyKeysOption, PREFIX } from '../harness/loads.ts';
import { integer, keysOf, number, type SET_UP, someOf, type Values } from '../harness/options.ts';
import type { Report } from '../harness/report.ts';
import type { Measured } from '../harness/results.ts';
import { megabytesOf } from '../harness/sample.ts';
import { type Session, secondsOf, withoutErrors, withSession, withSessions } from '../harness/session.ts';
import { Caller } from './caller.ts';
import { measureJob, populate } from './jobs.ts';
import { IDLE_MS, measureFill, measureRestart, memoryOf } from './million-keys.ts';
import { measureWatchers } from './watch.ts';

const CASES = { starts, 'idle-scraped': idleScraped, writers, dashboards, listers, events, counts, sizes };
export const TARGET_NAMES = keysOf(CASES);

const OPTIONS = {
	runs: integer(5, 1, 'alternating runs'),
	seconds: number(3, 0.1, 'duration of each run in dashboards and events'),
	keys: manyKeysOption(1_000_000),
};
export const TARGET_OPTIONS = { cases: someOf(TARGET_NAMES), ...OPTIONS };
type Context = Values<typeof OPTIONS & typeof SET_UP> & { readonly report: Report; readonly system: string };

const FEW = { prefix: MANY_PREFIX, keys: 10_000, valueBytes: 256 };
const SCRAPES = 60;
const SETTLE_MS = 10_000;

export async function measureTargets(report: Report, options: Values<typeof TARGET_OPTIONS & typeof SET_UP>): Promise<void> {
	for (const name of options.cases) {
		await CASES[name]({ ...options, ...LARGE_QUOTA, report, system: 'quorate' });
	}
}

/** Each run has a new member of quorate or etcd, which runs alone. Returns the step. */
async function onBoth(context: Context, step: string, runs: number, measure: (session: Session) => Promise<Measured>): Promise<string> {
	await context.report.alternate({ step, systems: ['quorate', 'etcd'], runs }, (system) => withSession({ ...context, system }, measure));
	return step;
}

function starts({ report, runs, ...options }: Context): Promise<void> {
	return withSession(options, async ({ member, driver }) => {
		// Its reconnections would add to the work of each start.
		driver.close();
		await pause(IDLE_MS);
		report.judge('idle memory, MiB', memoryOf(member).memory / megabytesOf(1), { atMost: 110 });
		for (const keys of [0, FEW.keys]) {
			const step = `restart with ${keys} keys`;
			await fillManyKeys(member.clientUrl, { ...FEW, keys, versions: 1 });
			await report.alternate({ step, systems: ['quorate'], runs: 2 * runs }, () => measureRestart(member, 'SIGTERM'));
			report.judgeMedian({ step, figure: 'ready', to: null }, { atMost: 0.5 });
		}
	});
}

function idleScraped({ report, ...options }: Context): Promise<void> {
	return withSession(options, async ({ member, driver }) => {
		const scrape = async (): Promise<string> => {
			const response = await fetch(`${member.clientUrl}/metrics`);
			if (!response.ok) {
				throw new Error(`/metrics returned status ${response.status}`);
			}
			return response.text();
		};
		driver.close();
		await scrape();
		await pause(SETTLE_MS);
		const before = usageOf(member.pids).cpuSeconds;
		const seconds = await secondsOf(async () => {
			for (let i = 0; i < SCRAPES; i++) {
				await Promise.all([scrape(), pause(1_000)]);
			}
		});
		report.judge('idle and scraped every second, % of a core', (100 * (usageOf(member.pids).cpuSeconds - before)) / seconds, { atMost: 2 });
	});
}

async function writers(context: Context): Promise<void> {
	const writeDuring = async (session: Session, work: () => Promise<void>): Promise<Measured> =>
		(await session.observeDuring('put@1', { mode: 'put', ...FEW, clients: 1, warmup: 3 }, work)).sample;
	await onBoth(context, 'a writer during a compaction of 200,000 versions', context.runs, async (session) => {
		const { member, driver } = session;
		await fillManyKeys(member.clientUrl, { ...FEW, versions: 20 });
		const revision = await member.revision();
		// For about this many puts, V8's compiler threads dominate a single writer's p99, whatever else the member does.
		await driver.run({ mode: 'put-each', ...FEW, keys: 20_000, clients: 1 });
		return writeDuring(session, () => member.compact({ revision, physical: true }));
	});
	await onBoth(context, 'a writer while 20,000 leases expire together', 1, async (session) => {
		const seconds = 30;
		const storm = new LeaseStorm({ endpoints: [session.member.clientUrl], leases: 20_000, seconds, grantersAtOnce: 32 });
		await Promise.all([storm.begin(), pause(1_000 * seconds)]);
		return writeDuring(session, () => storm.untilExpired(600_000)).finally(() => storm.close());
	});
}

/** Alternates in many short runs, because the machine's noise is larger than the effect of the dashboards. */
function dashboards({ report, runs, seconds, ...options }: Context): Promise<void> {
	return withSession({ ...options, members: 3 }, async (session) => {
		const [pages, urls] = [20, session.cluster.members.map(({ clientUrl }) => clientUrl)];
		const step = `a writer with ${pages} dashboards open`;
		const write = (load: string, seconds: number) => session.measure(load, { warmup: 0.3, seconds }).then(withoutErrors);
		await withPages(pages, urls, () => write('put@100', 8).then(() => write('put@1', 20)));
		await report.alternate({ step, systems: ['quorate', 'no dashboards'], runs: 4 * runs }, (system) =>
			// The pause lets the members finish their round of dashboard updates after the last page has closed.
			system === 'quorate' ? withPages(pages, urls, () => write('put@1', seconds)) : pause(1_200).then(() => write('put@1', seconds)),
		);
		report.judgeMedian({ step, figure: 'writeP99', to: 'no dashboards' }, { atMost: 1.1 });
	});
}

async function listers(context: Context): Promise<void> {
	const { report, runs } = context;
	const step = 'small requests while 4 clients list 100,000 keys';
	const small = { mode: 'put-or-get', prefix: PREFIX, keys: 10_000, valueBytes: 100, clients: 10, warmup: 1, seconds: 5 } as const;
	const lists = { mode: 'list', prefix: MANY_PREFIX, keys: 100_000, valueBytes: 100, clients: 4, seconds: small.warmup + small.seconds } as const;
	const servers = ['quorate', 'etcd'].map((system) => ({ ...context, system, connections: small.clients }));
	await withSessions(servers, async (sessions) => {
		for (const { member, driver } of sessions) {
			await fillManyKeys(member.clientUrl, { ...lists, versions: 1 });
			await driver.run({ ...small, mode: 'fill' });
		}
		const systems = sessions.flatMap((session) => [session.name, `${session.name} without lists`].map((name) => ({ name, session })));
		await report.alternate({ step, systems, runs }, async ({ name, session }) => {
			const list = () => withSession({ ...context, endpoints: session.endpoints, connections: lists.clients }, ({ driver }) => driver.run(lists));
			const [sample, listed] = await Promise.all([session.observe('mixed@10', small), name === session.name ? list() : null]);
			if (listed !== null && withoutErrors(listed).requests === 0) {
				throw new Error(`no list completed within ${lists.seconds} s`);
			}
			return { figures: { ...withoutErrors(sample).figures, ...(listed && { list: listed.get.p50 / 1_000 }) } };
		});
	});
	report.judgeMedian({ step, figure: 'p99', to: 'quorate without lists' }, { atMost: 1.5 });
	await onBoth(context, '10 clients list 250 MB each', 1, async ({ member }) => {
		await fillManyKeys(member.clientUrl, { keys: 250_000, versions: 1, valueBytes: 1_000 });
		const readings: number[] = [];
		const timer = setInterval(() => readings.push(memoryOf(member).memory), 50);
		await Promise.all(Array.from({ length: 10 }, () => new Caller(member.clientUrl).range({}))).finally(() => clearInterval(timer));
		return { figures: { memory: Math.max(...readings) } };
	});
}

async function events({ report, ...options }: Context): Promise<void> {
	for (const step of ['thousand-together', 'thousand-apart'] as const) {
		await measureWatchers(report, step, { ...options, warmup: 2, against: ['etcd'], valueBytes: 256, seed: 1 });
	}
}

/** Counts and pages should take as long with many keys as with few. */
function counts({ report, runs, keys, ...options }: Context): Promise<void> {
	const servers = ['many keys', 'few keys'].map((name) => ({ ...options, name }));
	return withSessions(servers, async (sessions) => {
		const systems = await Promise.all(sessions.map((session, i) => populate(session, i === 0 ? keys : FEW.keys)));
		for (const step of ['count', 'count-old', 'pages', 'pages-old'] as const) {
			// Single timings vary by more than the bound. Without the long warm-up, V8 would have optimized the large member further during its fill.
			await measureJob(report, { step, systems, runs: 20 * runs, warmUps: step === 'count' ? 5_000 : 1 });
			const times = systems.map(({ name }) => report.median({ step, system: name, figure: 'time' }));
			report.judge(`${step}, the longer time / the shorter`, Math.max(...times) / Math.min(...times), { atMost: 1.2 });
		}
	});
}

async function sizes(context: Context): Promise<void> {
	const { report, keys } = context;
	const versions = 5;
	const step = await onBoth(context, `${keys} keys in ${versions} versions from 1,000 clients`, 1, async (session) => {
		const { member, driver } = session;
		await session.connect(session.endpoints, 100);
		const { figures } = await measureFill(member, keys * versions, async () => {
			for (let version = 1; version <= versions; version++) {
				await driver.run({ mode: 'put-each', ...FEW, keys, clients: 1_000 });
			}
		});
		driver.close();
		await pause(IDLE_MS);
		return { figures: { ...figures, ...memoryOf(member), ...(await measureRestart(member, 'SIGTERM')).figures } };
	});
	report.judgeMedian({ step, figure: 'ready', to: null }, { atMost: 3 });
	await onBoth(context, 'the same in txns of 100 puts', 1, ({ member }) =>
		measureFill(member, keys * versions, () => fillManyKeys(member.clientUrl, { ...FEW, keys, versions })),
	);
}
