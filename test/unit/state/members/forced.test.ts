import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { addMember, keepOnly } from '../../../../src/state/members/changes.ts';
import { replaceMember } from '../../../../src/state/members/replacement.ts';
import { list, membershipOf, removedIds } from '../../../../src/state/members/table.ts';
import { bootstrappedEngine, url } from '../../../support/members/three-members.ts';

test('members: forced: the survivor keeps its slot, and the others are permanently removed', () => {
	const engine = bootstrappedEngine();
	assert.equal(
		engine.write((view) => keepOnly(view, { id: 'b2' }, 9 as Index)),
		CODES.ok.code,
	);
	const { voters, learners, index } = engine.read(membershipOf);
	assert.deepEqual([voters, learners, index], [[2], [], 9]);
	assert.deepEqual(engine.read(removedIds).sort(), ['a1', 'c3']);
});

test('members: forced: a surviving learner becomes a voter, and a joint configuration ends', () => {
	const engine = bootstrappedEngine();
	engine.write((view) => addMember(view, { id: 'd4', peerUrls: [url('d4')], learner: true, learnersMax: 1 }, 2 as Index));
	engine.write((view) => replaceMember(view, { replaces: 'a1', id: 'e5', peerUrls: [url('e5')] }, 3 as Index));
	engine.write((view) => keepOnly(view, { id: 'd4' }, 4 as Index));
	const { voters, votersOutgoing, learners, autoLeave } = engine.read(membershipOf);
	assert.deepEqual([voters, votersOutgoing, learners, autoLeave], [[4], [], [], false]);
});

test('members: forced: an unknown member changes nothing', () => {
	const engine = bootstrappedEngine();
	const code = engine.write((view) => keepOnly(view, { id: 'ff' }, 9 as Index));
	assert.notEqual(code, CODES.ok.code);
	assert.equal(engine.read(list).length, 3);
});
