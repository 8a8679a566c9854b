/** Tests when the raft actor ends a member that has lost its data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Abstention } from '../../../../src/actors/raft/abstention.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';

const ALONE = { hasAlwaysBeenAlone: true };
const HEARTBEAT = { from: 2, message: { kind: 'heartbeat' } };

function open({ isMarked = false, startedEmpty = true }) {
	const marker = { saved: [], isSet: () => isMarked, set: (value) => marker.saved.push(value) };
	return { abstention: new Abstention({ id: 'a1', name: 'm1', startedEmpty }, { marker, logger: SILENT }), marker };
}

test('raft actor: abstention: a peer ends a member that has founded a cluster alone, and its directory is marked', () => {
	const { abstention, marker } = open({});
	assert.throws(() => abstention.received(ALONE, HEARTBEAT), /founded a new cluster/);
	assert.deepEqual(marker.saved, [true]);
});

test('raft actor: abstention: an old machine does not end a member whose data was restored or taken over', () => {
	const { abstention, marker } = open({ startedEmpty: false });
	abstention.received(ALONE, HEARTBEAT);
	assert.deepEqual(marker.saved, []);
});

test('raft actor: abstention: a member that finds its own name in the log exits only if it still abstains', () => {
	const members = [
		{ id: 'a1', name: 'm1' },
		{ id: 'a2', name: '' },
	];
	open({}).abstention.membersChanged(members);
	assert.throws(() => open({ isMarked: true }).abstention.membersChanged(members), /'quorate member replace m1'/);
});
