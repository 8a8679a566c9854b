/**
 * Runs the clients that depend on etcd's framing, against quorate and against etcd as a control. OpenStack's etcd3gw parses each HTTP chunk as one
 * message. The Erlang client eetcd decodes one message for each DATA frame.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { usePair } from '../../clients/pair.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { installPython, PYTHON, unpackRabbitMq } from '../../support/installed-packages.ts';
import { outputOf } from '../../support/processes/run.ts';

const HERE = import.meta.dirname;
const PYTHONPATH = await installPython(join(HERE, 'requirements.txt'));
const ERL_LIBS = join(await unpackRabbitMq(), 'plugins');

function etcd3gw(args: readonly string[]): Promise<string> {
	return outputOf(PYTHON, [join(HERE, 'etcd3gw-watch.py'), ...args], { env: { PYTHONPATH, NO_PROXY: '127.0.0.1' } });
}

function eetcd(args: readonly string[]): Promise<string> {
	return outputOf('escript', [join(HERE, 'eetcd-watch.escript'), ...args], { cwd: makeTempDirectory('eetcd'), env: { ERL_LIBS } });
}

const CASES = [
	{ client: etcd3gw, name: 'large-values', events: 2, title: 'values of 270 kB and 1 MB' },
	{ client: etcd3gw, name: 'resumed', events: 300, title: 'a history of 300 puts of 1 kB' },
	{ client: etcd3gw, name: 'large-revision', events: 30, title: 'a revision of 30 MB' },
	{ client: eetcd, name: 'resumed', events: 50, title: 'the event of each of 50 resumed watches' },
	{ client: eetcd, name: 'burst', events: 200, title: 'a burst of 200 puts' },
];

describe('framing: real clients', () => {
	const pair = usePair({ title: 'default', flags: {} });

	for (const { client, name, events, title } of CASES) {
		for (const system of ['etcd', 'quorate'] as const) {
			test(`framing: ${system}: ${client.name} receives ${title}`, async () => {
				assert.equal(await client([new URL(pair()[system].clientUrl).port, name]), String(events));
			});
		}
	}
});
