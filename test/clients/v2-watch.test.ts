/** Compares v2 watches on quorate and Debian's etcd. etcdctl watch, etcdctl exec-watch and curl must print the same events for the same writes. */
// Needs: curl, etcd, etcdctl
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { putPipelined } from '../support/loads/pipelined-puts.ts';
import type { Member } from '../support/members/member.ts';
import { startProgram } from '../support/processes/child-process.ts';
import { run } from '../support/processes/run.ts';
import { configurations } from './configurations.ts';
import { usePair } from './pair.ts';
import { normalise } from './transcript.ts';
import { v2Index, v2IndexRules } from './v2-index.ts';

const HISTORY_EVENTS = 1_000;

/** A path, and either the form body of a PUT or null for a recursive DELETE. */
type Write = readonly [path: string, form: string | null];

/** The `probe` key is written repeatedly until the watcher prints it, which shows that the watch is established. The last write has the value END. */
interface Session {
	readonly program: 'etcdctl' | 'curl';
	readonly args: (member: Member, first: number) => readonly string[];
	readonly before: readonly Write[];
	/** True if the watch starts at a past index and so receives all writes. Otherwise it receives only the writes from the probe on. */
	readonly fromFirst: boolean;
	readonly probe: string;
	readonly after: readonly Write[];
	/** Patterns for all expected output, if it is printed by concurrent processes in any order. By default the output is ordered and ends with END. */
	readonly shown?: readonly RegExp[];
}

const SHOW = 'echo "$ETCD_WATCH_ACTION $ETCD_WATCH_KEY $ETCD_WATCH_VALUE"';

const SESSIONS: Readonly<Record<string, Session>> = {
	'etcdctl watch --forever --recursive': {
		program: 'etcdctl',
		args: () => ['watch', '--forever', '--recursive', '/live'],
		before: [['/live/a', 'value=1']],
		fromFirst: false,
		probe: '/live/probe',
		after: [
			['/live/a', 'value=2'],
			['/live/dir/b', 'value=3'],
			['/elsewhere', 'value=5'],
			['/live/a', 'value=6&prevValue=2'],
			['/live/dir', null],
			['/live/end', 'value=END'],
		],
	},
	'etcdctl watch --after-index replays past events': {
		program: 'etcdctl',
		args: (_member, first) => ['watch', '--forever', '--after-index', String(first - 1), '/past/k'],
		before: [
			['/past/k', 'value=1'],
			['/past/k', 'value=2'],
		],
		fromFirst: true,
		probe: '/past/other',
		after: [
			['/past', null],
			['/past/k', 'value=END'],
		],
	},
	'etcdctl exec-watch': {
		program: 'etcdctl',
		args: () => ['exec-watch', '--recursive', '/exec', '--', 'sh', '-c', SHOW],
		before: [],
		fromFirst: false,
		probe: '/exec/probe',
		after: [
			['/exec/a', 'value=1'],
			['/exec/a', null],
			['/exec/end', 'value=END'],
		],
		shown: [/set \/exec\/a 1/, /delete \/exec\/a/, /END/],
	},
	'curl with stream=true': {
		program: 'curl',
		args: (member) => ['-s', '-N', `${member.clientUrl}/v2/keys/stream?wait=true&stream=true&recursive=true`],
		before: [],
		fromFirst: false,
		probe: '/stream/probe',
		after: [
			['/stream/a', 'value=1'],
			['/stream/a', 'value=&prevExist=true'],
			['/stream/a/b', 'value=refused'],
			['/stream/a', null],
			['/stream/end', 'value=END'],
		],
	},
};

async function write(member: Member, [path, form]: Write): Promise<void> {
	const url = `${member.clientUrl}/v2/keys${path}`;
	const headers = { 'content-type': 'application/x-www-form-urlencoded' };
	await (
		await fetch(form === null ? `${url}?recursive=true` : url, form === null ? { method: 'DELETE' } : { method: 'PUT', headers, body: form })
	).arrayBuffer();
}

/** Returns the lines that the watcher prints. The lines for the probe are omitted unless `fromFirst` is set. */
async function transcript(member: Member, session: Session): Promise<readonly string[]> {
	const first = (await v2Index(member)) + 1;
	for (const each of session.before) {
		await write(member, each);
	}
	const args = session.args(member, first);
	const flags = session.program === 'etcdctl' ? ['--no-sync', '--endpoints', member.clientUrl] : [];
	const watch = startProgram(session.program, [...flags, ...args], { ETCDCTL_API: '2' });
	if (session.fromFirst) {
		await watch.waitForOutput(/1/);
	} else {
		let isListening = false;
		const listening = watch.waitForOutput(/probe/).then(() => {
			isListening = true;
		});
		const probe = async (): Promise<boolean> => {
			await write(member, [session.probe, 'value=probe']);
			return isListening;
		};
		await eventually(probe, { what: 'the watch to be established', everyMs: 100 });
		await listening;
	}
	const base = await v2Index(member);
	for (const each of session.after) {
		await write(member, each);
	}
	await Promise.all((session.shown ?? [/END/]).map((pattern) => watch.waitForOutput(pattern)));
	watch.process.kill('SIGKILL');
	const { output } = await watch.ended;
	const lines = normalise(member, output, v2IndexRules(base)).split('\n');
	const eventLines = session.fromFirst ? lines : lines.filter((line) => !line.includes('probe'));
	return session.shown === undefined ? eventLines : eventLines.toSorted();
}

for (const configuration of configurations()) {
	describe(`clients: watching v2 (${configuration.title})`, () => {
		const pair = usePair(configuration);
		for (const [title, session] of Object.entries(SESSIONS)) {
			test(`clients: watching v2 (${configuration.title}): ${title}`, async () => {
				const { quorate, etcd } = pair();
				const [actual, expected] = await Promise.all([transcript(quorate, session), transcript(etcd, session)]);
				assert.deepEqual(actual, expected, 'the output for quorate (actual) and etcd (expected) differs');
				assert.ok(expected.some((line) => line.includes('END')));
			});
		}
		test(`clients: watching v2 (${configuration.title}): an index that was cleared from the event history`, async () => {
			const { quorate, etcd } = pair();
			const responsesOf = async (member: Member): Promise<string> => {
				const index = await v2Index(member);
				await putPipelined(member.clientUrl, '/cleared', HISTORY_EVENTS + 1);
				const oldest = `${member.clientUrl}/v2/keys/cleared?wait=true&waitIndex=${index + 2}`;
				const cleared = `${member.clientUrl}/v2/keys/cleared?wait=true&waitIndex=${index + 1}`;
				const printed = [(await run('curl', ['-s', oldest])).stdout, (await run('curl', ['-s', cleared])).stdout].join('');
				const relative = printed.replace(/\[(\d+)\/(\d+)\]/, (_whole, from, to) => `[+${Number(from) - index}/+${Number(to) - index}]`);
				return normalise(member, relative, v2IndexRules(index));
			};
			const [actual, expected] = await Promise.all([responsesOf(quorate), responsesOf(etcd)]);
			assert.equal(actual, expected, 'the responses of quorate (actual) and etcd (expected) differ');
		});
	});
}
