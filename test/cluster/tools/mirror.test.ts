/**
 * Runs `quorate mirror` from quorate to etcd and back while the mirrors are killed. Every transaction must arrive atomically and in order. PUTS is
 * the number of transactions (default 40).
 */
// Tier: extended
// Needs: etcd
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SeededRandom } from '../../../src/base/random.ts';
import type { KvClient } from '../../support/clients/kv-client.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { fullTest } from '../../support/full-form.ts';
import { type Member, quorateCommand, startEtcd, startMember } from '../../support/members/member.ts';
import { ServerProcess } from '../../support/processes/server-process.ts';
import { testSeed } from '../../support/seed.ts';

const writes = Number(process.env['PUTS'] ?? 40);
const KILLED_EVERY = 25;

let quorate: Member;
let etcd: Member;

before(async () => {
	[quorate, etcd] = await Promise.all([startMember(), startEtcd()]);
});

after(async () => {
	for (const member of [quorate, etcd]) {
		member.client.close();
		await member.kill();
	}
});

function mirrorOf(from: Member, to: Member, prefix: string, destPrefix: string, more: readonly string[] = []): ServerProcess {
	const mirrorArgs = ['mirror', '--endpoints', from.clientUrl, '--prefix', prefix, '--dest-prefix', destPrefix, ...more, to.clientUrl];
	const { command, args } = quorateCommand(mirrorArgs, 'launcher');
	return new ServerProcess({ name: 'mirror', command, args, env: {}, isReady: (line) => line.startsWith('following') });
}

/** Writes `number` to two keys in one txn, and alternately puts and deletes a third key. */
async function writePair(client: KvClient, prefix: string, number: number): Promise<void> {
	const put = (name: string) => ({ request_put: { key: Buffer.from(`${prefix}${name}`), value: Buffer.from(String(number)) } });
	const remove = { request_delete_range: { key: Buffer.from(`${prefix}odd`) } };
	await client.txn({ success: [put('left'), put('right'), number % 2 === 0 ? remove : put('odd')] });
}

async function contentOf(client: KvClient, prefix: string, revision = 0): Promise<Readonly<Record<string, string>>> {
	const { kvs } = await client.range(prefix, { rangeEnd: `${prefix.slice(0, -1)}0`, revision });
	return Object.fromEntries(kvs.map(({ key, value }) => [key.slice(prefix.length), value]));
}

/** Asserts that every revision shows only complete transactions, in order. */
async function assertAtomicHistory(client: KvClient, prefix: string): Promise<void> {
	const { revision } = await client.status();
	let last = 0;
	for (let at = 2; at <= revision; at++) {
		const { left, right, odd } = await contentOf(client, prefix, at);
		assert.equal(left, right, `revision ${at}`);
		assert.ok(Number(left ?? 0) >= last, `revision ${at}: ${left} after ${last}`);
		assert.equal(odd, Number(left ?? 0) % 2 === 0 ? undefined : left, `revision ${at}`);
		last = Number(left ?? 0);
	}
	assert.equal(last, writes);
}

test('mirror: from quorate to etcd, within etcd and back, every transaction arrives atomically and in order despite mirror kills', async () => {
	const random = new SeededRandom(testSeed());
	const mirrors = [mirrorOf(quorate, etcd, 'a/', 'b/'), mirrorOf(etcd, etcd, 'b/', 'x/'), mirrorOf(etcd, quorate, 'x/', 'c/')];
	await Promise.all(mirrors.map((mirror) => mirror.start()));
	for (let number = 1; number <= writes; number++) {
		await writePair(quorate.client, 'a/', number);
		const victim = mirrors[random.below(mirrors.length)];
		if (number % KILLED_EVERY === 0 && victim !== undefined) {
			await victim.kill();
			await victim.start();
		}
	}
	const wanted = await contentOf(quorate.client, 'a/');
	await eventually(async () => (await contentOf(quorate.client, 'c/'))['left'] === wanted['left'], { what: 'the last write to come back' });
	assert.deepEqual(await contentOf(quorate.client, 'c/'), wanted);
	await assertAtomicHistory(etcd.client, 'b/');
	await assertAtomicHistory(quorate.client, 'c/');
	await Promise.all(mirrors.map(async (mirror) => assert.equal((await mirror.stop()).code, 0)));
});

fullTest('mirror: a second mirror with the same flags does not interfere with the first, and continues when the first is killed', async () => {
	const mirrors = [mirrorOf(quorate, etcd, 't/', 't/'), mirrorOf(quorate, etcd, 't/', 't/')];
	await mirrors[0]?.start();
	await mirrors[1]?.start();
	for (let number = 1; number <= writes; number++) {
		await writePair(quorate.client, 't/', number);
		if (number === Math.floor(writes / 2)) {
			await mirrors[0]?.kill();
		}
	}
	await eventually(async () => (await contentOf(etcd.client, 't/'))['left'] === String(writes), { what: 'the last write' });
	await assertAtomicHistory(etcd.client, 't/');
	await mirrors[1]?.stop();
});

test('mirror: changes that the source has compacted, including deletions, are found by comparing all keys', async () => {
	const mirror = mirrorOf(quorate, etcd, 'd/', 'd/');
	await quorate.client.put('d/gone', '1');
	await quorate.client.put('d/kept', '1');
	await mirror.start();
	await mirror.stop();
	await quorate.client.delete('d/gone');
	await quorate.client.put('d/new', '1');
	await quorate.client.compact((await quorate.client.status()).revision);
	await mirror.start();
	await mirror.waitForLog('comparing all keys');
	await eventually(async () => (await contentOf(etcd.client, 'd/'))['new'] !== undefined, { what: 'the new key' });
	assert.deepEqual(await contentOf(etcd.client, 'd/'), { kept: '1', new: '1' });
	assert.ok(
		mirror.lines.some((line) => /has compacted the mirror's revision \d+/.test(line)),
		mirror.tail(),
	);
	await quorate.client.put('other', 'not mirrored');
	const { stdout } = await quorateCtl(quorate.clientUrl, ['mirror', '--status', '--prefix', 'd/', etcd.clientUrl]);
	assert.match(stdout, /^at revision \d+, 0 revisions behind/);
	await mirror.stop();
});

test('mirror: existing destination keys and overlapping prefixes are rejected, and no key is changed', async () => {
	await quorate.client.put('e/1', 'here');
	await etcd.client.put('e/2', 'there');
	const foreign = await quorateCtl(quorate.clientUrl, ['mirror', '--prefix', 'e/', etcd.clientUrl]);
	assert.match(foreign.stderr, /already has keys under the prefix: use --replace/);
	const itself = await quorateCtl(quorate.clientUrl, ['mirror', '--prefix', 'e/', '--dest-prefix', 'e/x/', quorate.clientUrl]);
	assert.match(itself.stderr, /are the same cluster/);
	assert.deepEqual([await contentOf(etcd.client, 'e/'), await contentOf(quorate.client, 'e/')], [{ 2: 'there' }, { 1: 'here' }]);
});
