import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PHASES } from '../../../../src/state/migration/record.ts';
import type { Step } from '../../../../src/state/migration/steps.ts';
import { transition } from '../../../../src/state/migration/transitions.ts';
import { MigratingStore, SOURCE, START } from './store.ts';

const { migration } = new MigratingStore();
const FACTS = { revision: 5, hasLeases: false };

/** Lists the phases that the step changes, each with the phase that follows. */
function moves(step: Step, isAborting = false): string {
	return PHASES.flatMap((phase) => {
		const after = transition({ ...migration, phase, isAborting }, step, FACTS);
		return typeof after === 'string' || after.phase === phase ? [] : [`${phase}>${after.phase}`];
	}).join(' ');
}

for (const [name, step, expected] of [
	['a cutover begins only while following', { kind: 'cutover', ignoresClients: false }, 'following>checking'],
	['a commit needs the fence', { kind: 'commit', revision: 5, by: '' }, 'fencing>sealing'],
	['a commit needs the final revision', { kind: 'commit', revision: 6, by: '' }, ''],
	['a deposed driver cannot commit', { kind: 'commit', revision: 5, by: 'other' }, ''],
	['a refusal removes the fence first', { kind: 'refuse', reason: '', by: '' }, 'checking>following fencing>unfencing'],
	['an abort is possible only before the commit', { kind: 'abort' }, 'loading>aborted following>aborted checking>aborted fencing>unfencing'],
	['a migration cannot fail while etcd is fenced', { kind: 'fail', reason: '', by: '' }, 'loading>failed following>failed checking>failed'],
	['a repeated start resumes an aborted migration', START, 'aborted>loading'],
	['another source cannot resume a migration', { ...START, source: { ...SOURCE, clusterId: 'ff' } }, ''],
] as const) {
	test(name, () => assert.equal(moves(step), expected));
}

test('an abort takes effect once the fence is removed', () => assert.equal(moves({ kind: 'unfenced', by: '' }, true), 'unfencing>aborted'));

test('a start needs an empty store', () => {
	assert.match(String(transition(null, START, FACTS)), /is at revision 5/);
	assert.match(String(transition(null, START, { revision: 1, hasLeases: true })), /has leases/);
});
