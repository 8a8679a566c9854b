/** `quorate bench` from a packed install, without Go, on quorate and etcd, with mutual TLS and a user who may write only one prefix. */
// Needs: etcd, etcdctl
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { before, type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { resultOf, runBench } from '../../support/clients/quorate-bench.ts';
import { buildEtcd, DEBIAN, ETCD_VERSION } from '../../support/from-etcd/etcd-from-go.ts';
import { clusterSpec, flagsOf, formatInitialCluster, Member, makeAddresses } from '../../support/members/member.ts';
import { endMembers, securityFlags, toHttps } from '../../support/members/secure-members.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { outputOf } from '../../support/processes/run.ts';
import { shell } from '../../support/processes/user-shell.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const SETUP = [
	'put /app/config mine',
	'put /other theirs',
	'user add root:r',
	'user grant-role root root',
	...Object.entries({ app: 'readwrite', writer: 'write', reader: 'read' }).flatMap(([name, access]) => [
		`user add ${name}:p`,
		`role add ${name}`,
		`role grant-permission ${name} --prefix ${access} /app/`,
		`user grant-role ${name} ${name}`,
	]),
	'auth enable',
];

const work = makeTempDirectory('installed');
const program = { command: join(work, 'bin/quorate'), args: [] };
/** Holds only Node. */
const PATH = join(work, 'path');

before(async () => {
	await shell(`npm pack --ignore-scripts --pack-destination '${work}'`, { cwd: ROOT });
	await shell(`npm install --global --prefix '${work}' ./quorate-*.tgz`, { cwd: work });
	mkdirSync(PATH);
	symlinkSync((await shell('command -v node')).trim(), join(PATH, 'node'));
});

/** Returns the first member's URL, and the variables for a client with a certificate. */
async function startSecured(t: TestContext, version: string): Promise<{ readonly url: string; readonly env: Record<string, string> }> {
	const pki = await TestPki.make();
	const plaintext = await makeAddresses(['m1', 'm2', 'm3'], makeTempDirectory('secure'));
	const all = plaintext.map((each) => ({ ...each, clientUrl: toHttps(each.clientUrl), peerUrl: toHttps(each.peerUrl) }));
	const members: { readonly member: Member }[] = [];
	for (const addresses of all) {
		const options = { flags: { ...securityFlags(await pki.issue(addresses.name), pki.ca), 'bcrypt-cost': '4', 'election-timeout': '3000' } };
		const etcd = async () => ({
			...{ name: addresses.name, command: await buildEtcd(version), args: flagsOf(addresses, options, formatInitialCluster(all)), env: {} },
			isReady: (line: string) => /serving client (requests|traffic)/.test(line),
		});
		members.push({
			member: new Member(version === 'quorate' ? clusterSpec(addresses, options, formatInitialCluster(all)) : await etcd(), addresses),
		});
	}
	t.after(() => endMembers(members));
	await Promise.all(members.map(({ member }) => member.start()));
	const { cert, key } = await pki.issue('client');
	return { url: all[0].clientUrl, env: { ETCDCTL_CACERT: pki.ca, ETCDCTL_CERT: cert, ETCDCTL_KEY: key } };
}

for (const version of ['quorate', DEBIAN, ETCD_VERSION]) {
	test(`bench: installed: ${version === 'quorate' ? version : `etcd ${version}`}`, async (t) => {
		const { url, env } = await startSecured(t, version);
		const etcdctl = (line: string) =>
			outputOf('etcdctl', [`--endpoints=${url}`, '--dial-timeout=60s', '--command-timeout=60s', ...line.split(' ')], { env });
		for (const line of SETUP) {
			await etcdctl(line);
		}
		const keys = async () => JSON.parse(await etcdctl('--user=root:r get --prefix / -w json')).kvs;
		const keysBefore = await keys();
		const bench = (...args: readonly string[]) => runBench(url, ['--duration=3s', '--rate=10', ...args], { program, env: { ...env, PATH } });

		await t.test('a user who may read and write one prefix gets a table, JSON and a chart', async () => {
			const outcome = await bench('--user=app:p', '--prefix=/app/');
			console.log(outcome.stdout);
			const { product, steps, members, breakdown } = resultOf(outcome);
			assert.deepEqual([product, steps[0]?.rows.length, members[0]?.role], [version === 'quorate' ? version : 'etcd', 15, 'leader']);
			assert.equal(typeof breakdown?.disk, 'number');
			assert.match(outcome.stdout, /^put +m\d \(leader\)/m);
			assert.doesNotMatch(outcome.stdout, /--tuning/);
			assert.match(readFileSync(`${outcome.output}.html`, 'utf8'), /<polyline/);
		});
		await t.test('that user can list and watch on several connections, but only root gets all settings of quorate', async () => {
			const load = ['--prefix=/app/', '--requests=put,list', '--list-keys=20', '--connections=3', '--watchers=4'];
			const [app, root] = [resultOf(await bench('--user=app:p', ...load)), resultOf(await bench('--user=root:r', ...load))];
			assert.deepEqual([...new Set(app.steps[0]?.rows.map(({ request }) => request))], ['put', 'list', 'watch']);
			assert.match(app.members[0]?.settings?.['version'] ?? '', /^\d+\.\d+/);
			assert.deepEqual([app.members[0]?.hasAllSettings, root.members[0]?.hasAllSettings], [false, version === 'quorate']);
		});
		await t.test('a user who may not read gets the puts and renewals, and a note', async () => {
			const { steps, notes } = resultOf(await bench('--user=writer:p', '--prefix=/app/'));
			assert.deepEqual([...new Set(steps[0]?.rows.map(({ request }) => request))], ['put', 'renew']);
			assert.match(notes.join('\n'), /Not measured at m1: .*linearizable get.*permission denied/);
		});
		await t.test('without permission, the error names --prefix', async () => {
			for (const args of [['--user=app:p'], ['--user=reader:p', '--prefix=/app/']]) {
				const { code, stderr, result } = await bench(...args);
				assert.match(stderr, /^Error: .*permission denied; pass a --prefix/m);
				assert.deepEqual([code, result], [1, null]);
			}
		});
		await t.test('a wrong password ends with the code for no connection', async () => {
			const { code, stderr } = await bench('--user=app:wrong');
			assert.match(stderr, /authentication failed/);
			assert.equal(code, 2);
		});
		await t.test('no key remains, and no other key has changed', async () => assert.deepEqual(await keys(), keysBefore));
	});
}
