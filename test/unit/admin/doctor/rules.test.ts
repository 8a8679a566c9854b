/** Tests the doctor rules for conditions that cannot be set up on one machine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alertToFinding, judgeAddresses } from '../../../../src/admin/doctor/cluster/rules.ts';
import { exitCodeOf } from '../../../../src/admin/doctor/finding.ts';
import { diagnosisLines } from '../../../../src/admin/doctor/format.ts';
import { judgeCertificates, judgeMachine } from '../../../../src/admin/doctor/member/rules.ts';
import { findAlerts } from '../../../../src/server/dashboard/alerts.ts';
import type { MachineFacts } from '../../../../src/services/member-facts/facts.ts';
import { foundIn } from '../../../support/members/doctor.ts';

const GIBIBYTE = 2 ** 30;
const NO_COLORS = { paint: (_colour: string, text: string) => text };

function memberOf(name: string, more: object = {}) {
	const links = ['m1', 'm2', 'm3'].filter((id) => id !== name).map((id) => ({ id, isUp: true }));
	const state = {
		id: name,
		version: '1.0.0',
		role: name === 'm1' ? 'leader' : 'follower',
		lastIndex: 20_000,
		links,
		progress: [],
		disk: { roomBytes: null, isShort: false, isStalled: false },
		alarms: [],
		elections: [],
		...more,
	};
	return { id: name, name, peerUrls: [`http://10.0.0.1:1`], clientUrls: ['http://10.0.0.1:2'], learner: false, isStale: false, state };
}

function judged(...members: readonly object[]): readonly string[] {
	const alerts = findAlerts({ members, causes: [], floods: [], scrapes: new Map(), now: 0 } as never);
	return foundIn({ findings: [...alerts.map((alert) => alertToFinding(alert, members as never)), ...judgeAddresses(members as never)] });
}

test('doctor: rules: reports version mismatches and one-way connections', () => {
	assert.deepEqual(judged(memberOf('m1'), memberOf('m2'), memberOf('m3')), []);
	assert.deepEqual(judged(memberOf('m1'), memberOf('m2', { version: '1.1.0' }), memberOf('m3')), ['warning versionsDiffer']);
	const cut = memberOf('m2', { links: [{ id: 'm3', isUp: false }] });
	assert.deepEqual(judged(memberOf('m1'), cut, memberOf('m3')), ['warning oneWay m2']);
});

test('doctor: rules: reports a lagging member, and one that advertises a loopback address', () => {
	const leader = memberOf('m1', { progress: [{ id: 'm3', match: 5, isActive: true }] });
	assert.deepEqual(judged(leader, memberOf('m2'), memberOf('m3')), ['warning behind m3']);
	assert.deepEqual(judged(memberOf('m1'), memberOf('m2'), { ...memberOf('m3'), clientUrls: ['http://localhost:2379'] }), [
		'warning advertisedAddress m3',
	]);
});

test('doctor: rules: reports swap, low memory, low disk space and unsuitable file systems', () => {
	const found = (facts: Partial<MachineFacts>) => foundIn({ findings: judgeMachine('m', { descriptors: null, memory: null, disk: null, ...facts }) });
	const disk = { path: '/d', fileSystem: 0xef53, roomBytes: GIBIBYTE, quotaBytes: -1 };
	assert.deepEqual(found({ disk }), []);
	assert.deepEqual(found({ disk: { ...disk, fileSystem: 0x01021994 } }), ['critical memoryFileSystem m']);
	assert.deepEqual(found({ disk: { ...disk, fileSystem: 0x6969 } }), ['warning networkFileSystem m']);
	assert.deepEqual(found({ disk: { ...disk, roomBytes: -1 } }), ['critical littleDisk m']);
	const findings = judgeMachine('m', {
		descriptors: null,
		memory: { residentBytes: 0.9 * GIBIBYTE, swappedBytes: GIBIBYTE, limitBytes: GIBIBYTE },
		disk,
	});
	assert.deepEqual(
		findings.map(({ name }) => name),
		['littleMemory', 'swapped'],
	);
});

test('doctor: rules: reports a peer certificate that is valid only for servers', () => {
	const certificate = {
		use: 'peer',
		file: 'm.crt',
		notBefore: 0,
		notAfter: Number.MAX_SAFE_INTEGER / 2,
		isSelfSigned: false,
		unnamedHosts: [],
		isForClients: false,
	} as const;
	assert.deepEqual(foundIn({ findings: [...judgeCertificates('m', [certificate], 1)] }), ['critical certificateUsage m']);
	assert.deepEqual(foundIn({ findings: [...judgeCertificates('m', [{ ...certificate, isForClients: true }], 1)] }), []);
});

test('doctor: format: no findings print one line, and unchecked items are listed with their own exit code', () => {
	const nothing = { seen: '3 members', findings: [], unseen: [] };
	assert.deepEqual(diagnosisLines(nothing, NO_COLORS), ['No problems found. Checked: 3 members.']);
	assert.equal(exitCodeOf(nothing), 0);
	const unseen = { ...nothing, unseen: [{ where: 'm1', why: 'it refuses' }] };
	assert.deepEqual(diagnosisLines(unseen, NO_COLORS), ['unchecked m1: it refuses']);
	assert.equal(exitCodeOf(unseen), 3);
});

test('doctor: rules: reports that every voter has priority 0, whatever the priority of a learner', () => {
	const found = (priorities: readonly number[]): readonly string[] => {
		const members = priorities.map((priority, i) => ({ id: `m${i + 1}`, priority, isLearner: i === 3, rttMilliseconds: {} }));
		return judged(...members.map(({ id }) => ({ ...memberOf(id, { placement: { members } }), learner: id === 'm4' })));
	};
	assert.deepEqual([found([0, 0, 0, 50]), found([0, 1, 0, 50])], [['warning prioritiesZero'], []]);
});
