/**
 * Tests access control with real clients on quorate and Debian's etcd: etcdctl's auth, user and role commands, and the npm package etcd3 with a user.
 */
// Needs: etcd, etcdctl
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Etcd3 } from 'etcd3';
import { configurations } from './configurations.ts';
import { known, type Rule } from './known-differences.ts';
import { usePair } from './pair.ts';
import { type Command, compare } from './transcript.ts';

const RULES: readonly Rule[] = [
	known('ids', /(?<!-)\b[0-9a-f]{12,16}\b/g, 'ID'),
	known('clock', /"ts":"[^"]*"/g, '"ts":"TIME"'),
	known('clock', /client-[0-9a-f-]{36}/g, 'client-RANDOM'),
];
const ROOT = '--user root:pw';
const ANN = '--user ann:pw';

/**
 * Two cases are omitted because quorate follows the latest etcd rather than 3.4: granting an inverted range, and listing the root role's permissions.
 */
const LINES: readonly string[] = [
	'auth enable',
	'user add root:pw',
	'role add a',
	'role add a',
	'role grant-permission a readwrite a/ --prefix=true',
	'role grant-permission a read b/1 b/3',
	'role grant-permission none read k',
	'role get a',
	'role get none',
	'role list',
	'user add ann:pw',
	'user add ann:pw',
	'user add cert --no-password',
	'user grant-role ann a',
	'user grant-role ann none',
	'user grant-role nobody a',
	'user revoke-role ann none',
	'user get ann',
	'user get ann --detail',
	'user get nobody',
	'user list',
	'user delete nobody',
	'role add root',
	'user grant-role root root',
	'auth disable',
	'auth enable',
	'auth enable',
	'put a/k v',
	'get a/k',
	`${ANN} put a/k v`,
	`${ANN} get a/k`,
	`${ANN} get a/ --prefix`,
	`${ANN} get a/ --from-key`,
	`${ANN} get b/1 b/3`,
	`${ANN} put b/1 v`,
	`${ANN} del a/k --prev-kv`,
	`${ANN} user get ann`,
	`${ANN} user get root`,
	`${ANN} user list`,
	`${ANN} role get a`,
	`${ANN} role list`,
	`${ANN} user add eve:pw`,
	'--user ann:wrong get a/k',
	'--user nobody:pw get a/k',
	'--user cert:pw get a/k',
	`${ROOT} put b/1 v`,
	`${ROOT} get b/1`,
	`${ROOT} user delete root`,
	`${ROOT} role delete root`,
	`${ROOT} user revoke-role root root`,
	`${ROOT} role revoke-permission a b/1`,
	`${ROOT} role revoke-permission a b/1 b/3`,
	`${ANN} get b/1 b/3`,
	`${ROOT} role delete a`,
	`${ROOT} user get ann`,
	`${ANN} get a/k`,
	`${ROOT} auth disable`,
	'get b/1',
];

const [configuration = { title: 'default', flags: {} }] = configurations();

describe('clients: access control', () => {
	const pair = usePair(configuration);

	test('clients: etcdctl: the auth, user and role commands have the same output and exit codes as with etcd', async () => {
		await compare(pair(), (member) => ({
			commands: LINES.map(
				(line): Command => ({ program: 'etcdctl', args: ['--endpoints', member.clientUrl, ...line.split(' ')], env: { ETCDCTL_API: '3' } }),
			),
			rules: RULES,
		}));
	});

	test('clients: etcd3: a user with a password can access permitted keys, and is denied access to others', async () => {
		const anonymous = new Etcd3({ hosts: pair().quorate.clientUrl });
		await anonymous.role('c').create();
		await anonymous.role('c').grant({ permission: 'Readwrite', range: anonymous.range({ start: 'c0', end: 'c9' }) });
		await anonymous.user('carl').create('secret');
		await anonymous.user('carl').addRole('c');
		await anonymous.auth.authEnable();
		const carl = new Etcd3({ hosts: pair().quorate.clientUrl, auth: { username: 'carl', password: 'secret' } });
		const root = new Etcd3({ hosts: pair().quorate.clientUrl, auth: { username: 'root', password: 'pw' } });
		try {
			await carl.put('c1').value('v');
			assert.equal(await carl.get('c1').string(), 'v');
			await assert.rejects(async () => void (await carl.put('d').value('v')), /permission denied/);
			await assert.rejects(carl.get('d').string(), /permission denied/);
			await assert.rejects(anonymous.get('c1').string(), /user name is empty/);
			assert.equal(await root.get('c1').string(), 'v');
		} finally {
			await root.auth.authDisable();
			for (const client of [anonymous, carl, root]) {
				client.close();
			}
		}
	});
});
