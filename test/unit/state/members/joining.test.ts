import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agreedMatch, isConfirmedAsNew, matchMember, type ReportedCluster, refuseIfFounded } from '../../../../src/state/members/joining.ts';

const URLS = { a: ['http://a:2380'], b: ['http://b:2380'], c: ['http://c:2380', 'http://c:2381'] };
const LIST = [
	{ name: 'a', urls: URLS.a },
	{ name: 'b', urls: URLS.b },
	{ name: 'c', urls: [...URLS.c].reverse() },
];

function report(names: { readonly c: string }): ReportedCluster {
	return {
		clusterId: 'c1',
		members: [
			{ id: '1', slot: 1, name: 'a', peerUrls: URLS.a },
			{ id: '2', slot: 2, name: 'b', peerUrls: URLS.b },
			{ id: '3', slot: 7, name: names.c, peerUrls: URLS.c },
		],
	};
}

test('members: joining: a new member finds its ID and slot by its peer URLs, in any order', () => {
	const found = matchMember({ name: 'c', initialCluster: LIST }, report({ c: '' }));
	assert.ok(found.ok);
	assert.deepEqual([found.member.id, found.member.slot, found.clusterId], ['3', 7, 'c1']);
});

test('members: joining: a list of a different length is rejected', () => {
	assert.deepEqual(matchMember({ name: 'a', initialCluster: LIST.slice(0, 2) }, report({ c: '' })), {
		ok: false,
		problem: 'member count is unequal: the cluster has 3 members, the list has 2',
	});
});

test('members: joining: a URL that no member has is rejected', () => {
	const list = [...LIST.slice(0, 2), { name: 'c', urls: ['http://d:2380'] }];
	const found = matchMember({ name: 'c', initialCluster: list }, report({ c: '' }));
	assert.ok(!found.ok);
	assert.match(found.problem, /unmatched member .* http:\/\/d:2380 \(c\)/);
});

const OWN = { memberId: '3', clusterId: 'c1' };

test('members: joining: a member that has run before is rejected if any peer knows it', () => {
	assert.throws(
		() => agreedMatch({ name: 'c', initialCluster: LIST }, [report({ c: '' }), report({ c: 'c' })]),
		/member 3 has already been bootstrapped/,
	);
});

test('members: joining: it waits if the peers report different members for its URLs', () => {
	const newer = report({ c: '' });
	const members = newer.members.map((member) => (member.id === '3' ? { ...member, id: '4', slot: 8 } : member));
	const found = agreedMatch({ name: 'c', initialCluster: LIST }, [report({ c: '' }), { ...newer, members }]);
	assert.deepEqual(found, { ok: false, problem: 'the peers report different member IDs for its URLs: 3, 4' });
});

test('members: joining: the result is null if no report matches', () => {
	assert.equal(agreedMatch({ name: 'c', initialCluster: LIST.slice(0, 2) }, [report({ c: '' })]), null);
});

test('members: joining: an initial member may start if no peer knows that it has run', () => {
	refuseIfFounded(OWN, [report({ c: '' }), { clusterId: 'c1', members: [] }, { clusterId: 'c2', members: report({ c: 'c' }).members.slice(0, 2) }]);
});

test('members: joining: an initial member that has run before is rejected', () => {
	assert.throws(() => refuseIfFounded(OWN, [report({ c: 'c' })]), /member 3 has already been bootstrapped/);
});

test('members: joining: an initial member that was removed is rejected', () => {
	assert.throws(() => refuseIfFounded(OWN, [{ clusterId: 'c1', members: report({ c: 'c' }).members.slice(0, 2) }]), /member 3 has been removed/);
});

test('members: joining: a member with a join token is matched despite its outdated list', () => {
	const found = matchMember(
		{ name: 'c', initialCluster: [{ name: 'gone', urls: ['http://d:2380'] }, ...LIST.slice(2)], isOldList: true },
		report({ c: '' }),
	);
	assert.ok(found.ok);
	assert.equal(found.member.id, '3');
});

test('members: joining: an IPv6 address matches in any spelling, and the exact spelling comes first', () => {
	const members = ['http://[fd00::1]:2380', 'http://[FD00::01]:2380'].map((url, i) => ({ id: `${i + 1}`, slot: i + 1, name: '', peerUrls: [url] }));
	const idOf = (url: string): string | null => {
		const found = matchMember({ name: 'a', initialCluster: [{ name: 'a', urls: [url] }], isOldList: true }, { clusterId: 'c1', members });
		return found.ok ? found.member.id : null;
	};
	assert.deepEqual(['http://[fd00:0::1]:2380', 'http://[FD00::01]:2380', 'http://[fd00::2]:2380'].map(idOf), ['1', '2', null]);
});

for (const [voters, responders, isConfirmed] of [
	[2, 1, true],
	[3, 1, false],
	[3, 2, true],
	[4, 1, false],
	[4, 2, true],
	[5, 2, false],
	[5, 3, true],
]) {
	test(`members: joining: ${responders} of ${voters} voters ${isConfirmed ? 'confirm' : 'cannot confirm'} that a joining voter is new`, () => {
		const members = Array.from({ length: voters }, (_, i) => ({ id: `${i}`, slot: i + 1, name: '', peerUrls: [`http://m${i}:2380`] }));
		const responses = members.slice(1, 1 + responders).map(({ peerUrls: [url] }) => ({ url, report: { clusterId: 'c1', members } }));
		assert.equal(isConfirmedAsNew('0', responses), isConfirmed);
	});
}

test('members: joining: a voter whose list lacks the joining member confirms nothing', () => {
	const informed = report({ c: '' });
	const lagging = { ...informed, members: informed.members.slice(0, 2) };
	const responses = [
		{ url: URLS.a[0], report: informed },
		{ url: URLS.b[0], report: lagging },
	];
	assert.equal(isConfirmedAsNew('3', responses), false);
});

test('members: joining: an empty founder is refused beside a peer that was restored', () => {
	const restored = { ...report({ c: '' }), restoredState: 'snapshot 1234' };
	assert.throws(() => refuseIfFounded(OWN, [restored]), /was restored from \(snapshot 1234\): run quorate import here too/);
});
