import assert from 'node:assert/strict';
import { test } from 'node:test';
import { migrationStateOf } from '../../../../src/server/dashboard/member-state.ts';
import { type Migration, NO_REPORT } from '../../../../src/state/migration/record.ts';

const FOLLOWING: Migration = {
	id: '0123456789',
	phase: 'following',
	source: { clusterId: '1', endpoints: [], keyId: '' },
	discardsV2: false,
	driver: '',
	problem: '',
	loads: 1,
	loadRevision: 5,
	attempt: 0,
	ignoresClients: false,
	refusal: '',
	fences: [],
	isAborting: false,
	report: { ...NO_REPORT, equalRevision: 7, equalSince: 1_000, obstacles: ['etcd has v2 keys'] },
};
const LEADER = { lag: null, isLeader: true, now: 4_000 };

test('dashboard: migration: nothing is reported without a migration, or once it is done', () => {
	assert.deepEqual([migrationStateOf(null, LEADER), migrationStateOf({ ...FOLLOWING, phase: 'done' }, LEADER)], [null, null]);
});

test('dashboard: migration: the report has the phase, the lag, the last equal comparison and the blockers', () => {
	assert.deepEqual(migrationStateOf(FOLLOWING, { ...LEADER, lag: 12 }), {
		phase: 'following',
		lag: 12,
		equalRevision: 7,
		equalMs: 3_000,
		blockers: ['etcd has v2 keys'],
	});
});

test('dashboard: migration: an absent lag means zero only on a leader that is following etcd', () => {
	const states = [
		migrationStateOf(FOLLOWING, LEADER),
		migrationStateOf(FOLLOWING, { ...LEADER, isLeader: false }),
		migrationStateOf({ ...FOLLOWING, phase: 'loading' }, LEADER),
		migrationStateOf({ ...FOLLOWING, problem: 'etcd is unreachable' }, LEADER),
	];
	assert.deepEqual(
		states.map((state) => state?.lag),
		[0, null, null, null],
	);
});
