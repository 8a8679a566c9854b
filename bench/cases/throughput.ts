/** `npm run bench` and `npm run bench -- auth`: puts and gets in a closed loop, compared with etcd or with access control enabled. */
import { KEY_MODES, KEY_SPACE, PREFIX } from '../harness/loads.ts';
import type { BenchMember } from '../harness/member.ts';
import {
	AGAINST,
	atLeast,
	integer,
	keysOf,
	list,
	oneOf,
	option,
	parseOptions,
	RANDOM_SEED,
	RUNNING_CLUSTER_HINT,
	SET_UP,
	timing,
	type Values,
} from '../harness/options.ts';
import { setUp } from '../harness/report.ts';
import type { Sample } from '../harness/sample.ts';
import { type Session, withoutErrors, withSessions } from '../harness/session.ts';
import { withRunningTarget } from './running-target.ts';

const CONNECTIONS_MAX = 100;
/** What a store needs for a put besides its value. */
const RECORD_BYTES = 150;
const ALL_ROWS = keysOf(KEY_MODES).flatMap((mode) => [1, 10, 100, 1000].map((clients) => `${mode}@${clients}`));
const ABOUT_ROWS = 'MODE@CLIENTS; put@1+watch adds a watcher of all keys';

const AUTH_OPTIONS = {
	rows: list('put@100,get@100,put@1', parseRow, ABOUT_ROWS),
	...timing({ runs: 5, seconds: 3, warmup: 1 }),
	...KEY_SPACE,
	connections: integer(0, 0, `connections that the clients share; 0 is one per client, at most ${CONNECTIONS_MAX}`),
	seed: RANDOM_SEED,
	...SET_UP,
};

const OPTIONS = {
	target: list(null, hostAndPort, 'the URLs of running servers, to measure instead of a new quorate cluster'),
	members: option('N', 1, oneOf([1, 3]), 'members to start, 1 or 3'),
	against: AGAINST,
	...AUTH_OPTIONS,
	rows: list(ALL_ROWS.join(','), parseRow, ABOUT_ROWS),
};

export async function benchThroughput(args: readonly string[]): Promise<void> {
	const options = parseOptions('[options]', OPTIONS, args);
	const { target, against, runs } = options;
	const report = setUp('throughput', { ...options, noBuild: options.noBuild || target !== null });
	const first = target === null ? { ...options, system: 'quorate' } : { ...options, system: 'target', endpoints: target };
	const run = (prefix: string, stop?: AbortSignal): Promise<void> =>
		withSessions([first, ...against.map((system) => ({ ...options, system }))], async (systems) => {
			for (const session of systems) {
				stop?.throwIfAborted();
				stop?.addEventListener('abort', () => session.driver.close());
				await fill(session, options, prefix);
			}
			for (const row of options.rows) {
				await report.alternate({ step: row.name, systems, runs }, (session) => measure(session, row, options, prefix));
			}
		});
	const burstPuts = options.keys + Math.max(...options.rows.map(({ clients }) => clients));
	await (target === null ? run(PREFIX) : withRunningTarget({ endpoints: target, burstBytes: burstPuts * (options.valueBytes + RECORD_BYTES) }, run));
	report.finish();
}

export async function benchAuth(args: readonly string[]): Promise<void> {
	const options = parseOptions('auth [options]', AUTH_OPTIONS, args);
	const report = setUp('auth', options);
	const variants = ['off', 'root', 'plain'].map((name) => ({ ...options, system: 'quorate', name }));
	await withSessions(variants, async (systems) => {
		for (const session of systems) {
			await fill(session, options);
			if (session.name !== 'off') {
				await enableAuth(session.member);
				session.user = session.name;
			}
		}
		for (const row of options.rows) {
			await report.alternate({ step: row.name, systems, runs: options.runs }, (session) => measure(session, row, options).then(withoutErrors));
		}
	});
	report.finish();
}

async function fill(session: Session, { keys, valueBytes }: Values<typeof KEY_SPACE>, prefix = PREFIX): Promise<void> {
	await session.connect(session.endpoints, 1);
	await session.driver.run({ mode: 'fill', prefix, keys, valueBytes });
}

async function measure(
	session: Session,
	{ name, ...row }: ReturnType<typeof parseRow>,
	options: Values<typeof AUTH_OPTIONS>,
	prefix = PREFIX,
): Promise<Sample> {
	const { keys, valueBytes, warmup, seconds } = options;
	const connections = Math.min(row.clients, options.connections || CONNECTIONS_MAX) + row.watchers;
	// A single client uses the leader only if there is a connection to every member.
	await session.connect(session.endpoints, row.clients === 1 ? Math.max(connections, session.endpoints.length) : connections);
	return session.observe(name, { ...row, prefix, keys, valueBytes, warmup, seconds });
}

/** Creates root, and the user `plain` with permissions on the load generator's keys. */
async function enableAuth(member: BenchMember): Promise<void> {
	await member.call('auth/role/add', { name: 'plain' });
	await member.call('auth/role/grant', { name: 'plain', perm: { permType: 'READWRITE', key: btoa('/'), range_end: btoa(`${PREFIX}~`) } });
	for (const name of ['root', 'plain']) {
		await member.call('auth/user/add', { name, password: name });
		await member.call('auth/user/grant', { user: name, role: name });
	}
	await member.call('auth/enable');
}

function parseRow(name: string, flag: string) {
	const [, kind = name, clients = '', watch] = /^(.*)@(.*?)(\+watch)?$/.exec(name) ?? [];
	const mode = KEY_MODES[oneOf(keysOf(KEY_MODES))(kind, `the mode in ${flag}`)];
	return { name, mode, clients: atLeast(1, 1)(clients, `the clients in ${flag}`), watchers: watch === undefined ? 0 : 1 };
}

function hostAndPort(target: string): string {
	if (!URL.canParse(target) || !target.startsWith('http://')) {
		throw new Error(`--target must start with http://, got ${target}. ${RUNNING_CLUSTER_HINT}`);
	}
	return new URL(target).host;
}
