/** Machines with the cluster's peer URLs and certificates, but another history, run beside it. They listen on other ports. The tests run in order. */
// Tier: extended
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { importSnapshot } from '../../support/from-etcd/etcd-snapshot.ts';
import { clusterSpec, formatInitialCluster, Member, makeAddresses, startMember } from '../../support/members/member.ts';
import { saveSnapshot } from '../../support/members/restore-member.ts';
import { clientOf, endMembers, securityFlags, startSecureMembers, toHttps } from '../../support/members/secure-members.ts';
import { TestPki } from '../../support/network/test-pki.ts';

const NAMES = ['m1', 'm2', 'm3'];
const STRANGER = { ended: { code: 5, signal: null } };
const pki = await TestPki.make();
let site = [];
let clients = [];
let snapshot = '';
const strangers = [];

function importAs({ addresses }, dataDir) {
	const founders = formatInitialCluster(site.map((each) => each.addresses));
	return importSnapshot(snapshot, dataDir, [
		'--name',
		addresses.name,
		'--initial-cluster',
		founders,
		'--initial-advertise-peer-urls',
		addresses.peerUrl,
	]);
}

/** Returns a second machine for each member. `fill` creates its data directory. */
async function makeSecondSite(fill) {
	const spares = await makeAddresses(NAMES, makeTempDirectory('second-site'));
	const make = async (original, i) => {
		const addresses = {
			...spares[i],
			clientUrl: toHttps(spares[i].clientUrl),
			peerUrl: toHttps(spares[i].peerUrl),
			relayUrl: original.addresses.peerUrl,
		};
		await fill(original, addresses.dataDir);
		const flags = securityFlags(original.files, pki.ca);
		const member = new Member(clusterSpec(addresses, { flags }, formatInitialCluster(site.map((each) => each.addresses))), addresses);
		strangers.push({ member });
		return member;
	};
	return Promise.all(site.map(make));
}

/** The second site boots twice: while all members run, and while one of them restarts. */
async function assertKeptOut(machines) {
	const [{ member: first }, , { member: last }] = site;
	first.lines.length = 0;
	await Promise.all(machines.map((machine) => assert.rejects(machine.start(), STRANGER)));
	assert.match(first.lines.join('\n'), /restored state mismatch.*rejected a request from a peer/);
	await last.stop();
	await Promise.all([...machines.map((machine) => assert.rejects(machine.start(), STRANGER)), last.start()]);
	for (const client of clients) {
		await eventually(() => client.put('key', 'current'), { what: 'a put at each member' });
	}
}

before(async () => {
	const source = await startMember();
	await source.client.put('key', 'restored');
	snapshot = await saveSnapshot(source);
	await endMembers([{ member: source }]);
	site = await startSecureMembers(pki, NAMES);
	clients = site.map((each) => clientOf(each, pki, each.files));
});

after(async () => {
	for (const client of clients) {
		client.close();
	}
	await endMembers([...site, ...strangers]);
});

test("restores: a rehearsal with production's peer URLs exits, and production keeps serving", async () => {
	await assertKeptOut(await makeSecondSite(importAs));
});

test('restores: the old site exits when it boots after a restore, and the restored cluster keeps serving', async () => {
	await Promise.all(site.map(({ member }) => member.kill()));
	const oldSite = await makeSecondSite(({ member }, dataDir) => renameSync(member.dataDir, dataDir));
	await Promise.all(site.map((each) => importAs(each, each.member.dataDir)));
	await Promise.all(site.map(({ member }) => member.start()));
	await assertKeptOut(oldSite);
});
