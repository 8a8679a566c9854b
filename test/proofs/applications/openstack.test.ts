/** Runs OpenStack's tooz and its client etcd3gw. They support neither passwords nor several endpoints, so they use a follower, without auth. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { delay } from '../../support/eventually.ts';
import { installPython, PYTHON } from '../../support/installed-packages.ts';
import { startProgram } from '../../support/processes/child-process.ts';
import { outputOf, run } from '../../support/processes/run.ts';
import { SYSTEMS, useDeployment } from './deployment.ts';

const HERE = import.meta.dirname;
const PYTHONPATH = await installPython(join(HERE, '../framing/requirements.txt'), join(HERE, 'tooz-requirements.txt'));
/** The last two variables would override the CA that a client sets. */
const env = { PYTHONPATH, NO_PROXY: '127.0.0.1', REQUESTS_CA_BUNDLE: '', CURL_CA_BUNDLE: '' };
const TTL_SECONDS = 15;
const SUITE_MS = 900_000;

for (const system of SYSTEMS) {
	describe(`applications: OpenStack on ${system}`, () => {
		const deployment = useDeployment(system, { auth: null });
		let port = '';
		const toozUrl = (): string => {
			const { ca, cert, key } = deployment().tls;
			return `etcd3+https://127.0.0.1:${port}?ca_cert=${ca}&cert_cert=${cert}&cert_key=${key}`;
		};
		const chooseFollower = async (): Promise<void> => {
			port = (await deployment().urls())[1]?.port ?? '';
		};
		const countEvents = (name: string): Promise<string> => {
			const { ca, cert, key } = deployment().tls;
			return outputOf(PYTHON, [join(HERE, '../framing/etcd3gw-watch.py'), port, name, ca, cert, key], { env });
		};
		before(chooseFollower);

		test(`tooz: ${system}: its coordination and partitioner suites pass`, async () => {
			const args = ['-m', 'unittest', 'tooz.tests.test_coordination', 'tooz.tests.test_partitioner'];
			const { stderr } = await run(PYTHON, args, { env: { ...env, TOOZ_TEST_URL: toozUrl() }, withinMs: SUITE_MS });
			assert.ok(/Ran 98 tests .*\s+OK \(skipped=18\)/.test(stderr), stderr);
		});

		test(`tooz: ${system}: a lock and a group membership last when the leader is killed`, async () => {
			await chooseFollower();
			const url = `${toozUrl()}&lock_timeout=${TTL_SECONDS}&membership_timeout=${TTL_SECONDS}`;
			const script = startProgram(PYTHON, [join(HERE, 'tooz-lock.py'), url], env);
			await script.waitForOutput(/^holding/m);
			await deployment().killLeader();
			await delay((TTL_SECONDS + 5) * 1_000);
			script.writeInput('\n');
			assert.match((await script.ended).output, /members=holder stolen=False passed_on=True/);
		});

		test(`etcd3gw: ${system}: a watch receives values of 270 kB and 1 MB`, async () => {
			assert.equal(await countEvents('large-values'), '2');
		});

		test(`etcd3gw: ${system}: a resumed watch receives 300 puts of 1 kB`, async () => {
			assert.equal(await countEvents('resumed'), '300');
		});
	});
}
