/** `npm run bench -- auth`: puts and gets in a closed loop, with and without access control. */
import { KEY_MODES, KEY_SPACE, PREFIX } from '../harness/loads.ts';
import type { BenchMember } from '../harness/member.ts';
import { atLeast, integer, keysOf, list, oneOf, parseOptions, RANDOM_SEED, SET_UP, timing, type Values } from '../harness/options.ts';
import { setUp } from '../harness/report.ts';
import type { Sample } from '../harness/sample.ts';
import { type Session, withoutErrors, withSessions } from '../harness/session.ts';

const CONNECTIONS_MAX = 100;

const OPTIONS = {
	rows: list('put@100,get@100,put@1', parseRow, `MODE@CLIENTS, where MODE is ${keysOf(KEY_MODES).join(', ')}; put@1+watch adds a watcher`),
	...timing({ runs: 5, seconds: 3, warmup: 1 }),
	...KEY_SPACE,
	connections: integer(0, 0, `connections that the clients share; 0 is one per client, at most ${CONNECTIONS_MAX}`),
	seed: RANDOM_SEED,
	...SET_UP,
};

export async function benchAuth(args: readonly string[]): Promise<void> {
	const options = parseOptions('auth [options]', OPTIONS, args);
	const report = setUp('auth', options);
	const variants = ['off', 'root', 'plain'].map((name) => ({ ...options, system: 'quorate', name, connections: 1 }));
	await withSessions(variants, async (systems) => {
		for (const session of systems) {
			await session.driver.run({ mode: 'fill', prefix: PREFIX, keys: options.keys, valueBytes: options.valueBytes });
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

async function measure(session: Session, { name, ...row }: ReturnType<typeof parseRow>, options: Values<typeof OPTIONS>): Promise<Sample> {
	const { keys, valueBytes, warmup, seconds } = options;
	const connections = Math.min(row.clients, options.connections || CONNECTIONS_MAX) + row.watchers;
	await session.connect(session.endpoints, connections);
	return session.observe(name, { ...row, prefix: PREFIX, keys, valueBytes, warmup, seconds });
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
