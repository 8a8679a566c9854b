import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shortNamesOf } from '../../../../src/clients/dashboard/parts/short-names.ts';

function shortened(names: readonly string[]): readonly string[] {
	const members = names.map((name, i) => ({ id: `8e9e05c52164694${i}`, name }));
	const nameOf = shortNamesOf(members, 10);
	return members.map(({ id }) => nameOf(id));
}

for (const [what, names, expected] of [
	['short names stay', ['m1', 'm2'], ['m1', 'm2']],
	['a common start is dropped', ['prod-control-plane-1', 'prod-control-plane-11'], ['…plane-1', '…plane-11']],
	['a common domain is dropped', ['etcd-1.prod.example.com', 'etcd-2.prod.example.com'], ['etcd-1…', 'etcd-2…']],
	['a difference in the middle is kept', ['ip-10-0-1-23.ec2.internal', 'ip-10-0-2-23.ec2.internal'], ['ip-10-0-1…', 'ip-10-0-2…']],
	['a long word is cut', ['controlplanenodea', 'controlplanenodeb'], ['…lanenodea', '…lanenodeb']],
	['a member without a name shows the start of its ID', ['prod-control-plane-1', ''], ['…plane-1', '8e9e05c52…']],
	['names that differ at both ends stay distinct', ['a-control-plane-1', 'a-control-plane-2', 'b-control-plane-1'], null],
] as const) {
	test(`dashboard: short names: ${what}`, () => {
		assert.deepEqual(shortened(names), expected ?? names);
	});
}
