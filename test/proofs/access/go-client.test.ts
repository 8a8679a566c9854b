/**
 * etcd's Go client is not disturbed by unrelated auth changes, or by a member that cannot join. It retries neither a refused watch nor a failed put.
 * TEST_RTT sets the RTT between the members, SECONDS the duration of the changes, and RELEASE the last release of quorate.
 */
import assert from 'node:assert/strict';
import { before, type TestContext, test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { PROGRAMS, type Program } from '../../clients/soak/programs.ts';
import { Session } from '../../clients/soak/session.ts';
import { startUnreachableJoiner } from '../../support/access/unreachable-joiner.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { delay } from '../../support/eventually.ts';
import { startCluster } from '../../support/members/cluster.ts';
import { freePort } from '../../support/network/free-ports.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { PASSWORD, releaseOptions, SecuredCluster, type System, tokenFlags, USER } from './secured-cluster.ts';

const SECONDS = Number(process.env['SECONDS'] ?? 30);
const ROLES = 300;
const SESSIONS = 6;
const SESSION_TTL_SECONDS = 6;
const ROLE_EVERY_MS = 600;
const PUTS = 100;

let go: Program;

before(async () => {
	go = await PROGRAMS['go-newest']();
});

function openSession(t: TestContext, endpoints: readonly string[], credentials: readonly string[]): Session {
	const session = new Session(go, { endpoints, credentials });
	t.after(() => session.close());
	return session;
}

test('Go client: the new watches of a certificate user are not refused while roles are added', async (t) => {
	const pki = await TestPki.make();
	const [server, user] = [await pki.issue('server'), await pki.issue(USER, { hosts: [] })];
	const [plaintext, secure] = [`http://127.0.0.1:${await freePort()}`, `https://127.0.0.1:${await freePort()}`];
	const tls = { 'cert-file': server.cert, 'key-file': server.key, 'client-cert-auth': 'true', 'trusted-ca-file': pki.ca };
	const flags = { ...tls, 'listen-client-urls': `${plaintext},${secure}`, 'advertise-client-urls': secure };
	const cluster = await startCluster(1, { flags, ...(await releaseOptions()) });
	const admin = new AuthClient(plaintext);
	t.after(() => {
		admin.close();
		return cluster.destroy();
	});
	await admin.addOwner(USER, PASSWORD, 'app/');
	const root = await admin.enable(PASSWORD);
	const session = openSession(t, [secure], [pki.ca, user.cert, user.key]);
	await session.execute('watch', 'app/first');
	let roles = 0;
	const createWatches = async (): Promise<void> => {
		for (let count = 0; roles < ROLES; count++) {
			await session.execute('watch', `app/${count}`);
		}
	};
	const addRoles = async (): Promise<void> => {
		for (; roles < ROLES; roles++) {
			await admin.change('RoleAdd', pb.AuthRoleAddRequest.encode({ name: `unrelated-${roles}` }).finish(), root);
		}
	};
	await Promise.all([createWatches(), addRoles()]);
	assert.deepEqual(session.errors, []);
});

/** Each new role outdates the JWTs, so nearly every renewal fails once, and the client must log in and renew before the next role is added. */
async function countLostSessions(t: TestContext, system: System): Promise<number> {
	const cluster = await SecuredCluster.start(t, system, 3, { ...tokenFlags('jwt', 3_600), 'bcrypt-cost': '10' });
	const sessions = Array.from({ length: SESSIONS }, () => openSession(t, cluster.endpoints, [USER, PASSWORD]));
	await Promise.all(sessions.map((session, i) => session.execute('lease', `app/${i}`, SESSION_TTL_SECONDS)));
	for (const end = performance.now() + SECONDS * 1_000; performance.now() < end;) {
		await cluster.addUnrelatedRole();
		await delay(ROLE_EVERY_MS);
	}
	const isKept = await Promise.all(sessions.map(async ({ errors }, i) => (await cluster.has(`app/${i}`)) && errors.length === 0));
	return isKept.filter((each) => !each).length;
}

test('Go client: sessions with JWTs survive new roles as they do on etcd', async (t) => {
	const lost = { etcd: 0, quorate: 0 };
	for (const system of ['etcd', 'quorate'] as const) {
		await t.test(system, async (each) => {
			lost[system] = await countLostSessions(each, system);
		});
	}
	console.log(`figure: of ${SESSIONS} sessions, etcd lost ${lost.etcd} and quorate ${lost.quorate}`);
	// On a busy machine, etcd can lose every session. Such a control excuses no loss.
	const lostMax = lost.etcd === SESSIONS ? 0 : lost.etcd;
	assert.ok(lost.quorate <= lostMax, `quorate lost ${lost.quorate} sessions`);
});

test('Go client: no put goes to a joining member that the leader cannot reach', async (t) => {
	const { voters, joiner } = await startUnreachableJoiner(t, await releaseOptions());
	const endpoints = [...voters, joiner].map(({ clientUrl }) => clientUrl);
	const session = openSession(t, endpoints, []);
	for (let count = 0; count < PUTS; count++) {
		await session.execute('put', `key-${count}`);
	}
	assert.deepEqual(session.errors, []);
});
