/** Copies of a running member's data directory are started beside it. The tests run in order. test/proofs/cloned-machines.test.ts adds partitions. */
// Placement: own
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { copyDataDirectory } from '../../support/members/clone.ts';
import { useCluster } from '../../support/members/cluster.ts';
import { quorateDoctor } from '../../support/members/doctor.ts';
import { clusterSpec, formatInitialCluster, Member, quorateCommand } from '../../support/members/member.ts';
import { run } from '../../support/processes/run.ts';

const CLONED = { ended: { code: 17, signal: null } };
const cluster = useCluster(2);
const copies = [];
let clone = null;

after(async () => {
	for (const copy of copies) {
		copy.client.close();
		await copy.stop();
	}
});

/** Returns a second m2, with its own addresses. */
async function makeCopy(source, flags = {}) {
	const addresses = { ...(await cluster().address(`copy${copies.length}`)), name: 'm2' };
	copyDataDirectory(source, addresses.dataDir);
	const copy = new Member(clusterSpec(addresses, { flags }, formatInitialCluster([addresses])), addresses);
	copies.push(copy);
	return copy;
}

test('clones: a clone exits and names the cause', async () => {
	await cluster().members[1].client.put('key', 'value');
	await cluster().assertEqualStores();
	clone = await makeCopy(cluster().members[1]);
	await assert.rejects(clone.start(), CLONED);
	assert.match(clone.tail(), /is a clone: member \w+ is connected to another running process/);
});

test('clones: the peer logs the clone, and doctor reports it', async () => {
	const [first] = cluster().members;
	await first.waitForLog('rejected a clone of a running member');
	const { found } = await quorateDoctor(['--endpoints', first.clientUrl]);
	assert.ok(found.includes('warning cloneRejected m2'), found.join('\n'));
});

test("clones: doctor explains why the clone's directory does not start", async () => {
	const { found } = await quorateDoctor(['--data-dir', clone.dataDir]);
	assert.match(found.join('\n'), /^critical memberCloned/m);
});

test('clones: --force-new-cluster makes a separate cluster of a clone, beside the running original', async () => {
	const forced = await makeCopy(clone, { 'force-new-cluster': 'true' });
	await forced.start();
	await forced.kill();
	const restarted = await makeCopy(forced);
	await restarted.start();
	assert.equal(await restarted.client.get('key'), 'value');
});

test('clones: recover makes a separate cluster of a clone, beside the running original', async () => {
	const recovered = await makeCopy(clone);
	const { command, args } = quorateCommand(['recover', '--yes', recovered.dataDir]);
	const { code, stderr } = await run(command, args);
	assert.equal(code, 0, stderr);
	await recovered.start();
	assert.equal(await recovered.client.get('key'), 'value');
});

test('clones: the clone stays out when it is restarted while the original is down', async () => {
	await cluster().members[1].kill();
	await assert.rejects(clone.start(), CLONED);
});
