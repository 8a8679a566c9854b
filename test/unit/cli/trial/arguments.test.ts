import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readTrialArguments } from '../../../../src/cli/trial/arguments.ts';

for (const [line, expected] of [
	['--json', /either --source .* or one snapshot file/],
	['http://a:2379', /either --source/],
	['a.db --source http://a:2379', /either --source/],
	['a.db --duration 5s', /--duration requires --source/],
	['--source http://a:2379 --duration 0', /--duration: 0ms must be from 1s to 24h/],
	['a.db --placement all', /--placement: "all" must be one of/],
	['a.db -- etcd.yml', /after -- must be etcd's flags/],
]) {
	test(`trial: arguments: ${line} is refused`, () => assert.match(readTrialArguments(line.split(' ')).line, expected));
}

test("trial: arguments: etcd's flags are not taken for the trial's", () => {
	const { etcdFlags, isJson } = readTrialArguments(['a.db', '--', '--name', 'm1', '--json']);
	assert.deepEqual({ etcdFlags, isJson }, { etcdFlags: ['--name', 'm1', '--json'], isJson: false });
});
