/**
 * Checks that `quorate ctl` has the same output and exit codes as etcdctl 3.7, for the examples in etcdctl's documentation and many other commands.
 * By default the output is compared with a recording. `npm run prove -- ctl` also runs the real etcdctl, against both quorate and etcd, and rewrites
 * the recording.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { buildEtcd, buildEtcdctl } from '../support/from-etcd/etcd-from-go.ts';
import { type Member, startMember, startNewEtcd } from '../support/members/member.ts';
import { ctlInProcess, type Program, play, programAt, type Transcript } from './ctl/transcript.ts';

const RECORD = fileURLToPath(new URL('./ctl/etcdctl-3.7.json', import.meta.url));
const IS_FULL = process.env['ETCDCTL'] === 'real';

async function playOn(start: () => Promise<Member>, program: Program): Promise<Transcript> {
	const member = await start();
	try {
		return await play(new URL(member.clientUrl).host, program);
	} finally {
		member.client.close();
		await member.kill();
	}
}

if (IS_FULL) {
	test('clients: quorate ctl: the etcdctl examples give the same output as the real etcdctl, on quorate and on etcd', {
		timeout: 900_000,
	}, async () => {
		const [etcd, etcdctl] = [await buildEtcd(), programAt(await buildEtcdctl())];
		const startEtcd = (): Promise<Member> => startNewEtcd(etcd, { flags: { 'unsafe-no-fsync': 'true' } });
		const recorded = await playOn(startMember, etcdctl);
		assert.deepEqual(await playOn(startMember, ctlInProcess), recorded, 'quorate ctl (actual) and etcdctl (expected) on quorate');
		assert.deepEqual(await playOn(startEtcd, ctlInProcess), await playOn(startEtcd, etcdctl), 'quorate ctl (actual) and etcdctl (expected) on etcd');
		writeFileSync(RECORD, `${JSON.stringify(recorded, null, '\t')}\n`);
	});
} else {
	test('clients: quorate ctl: the etcdctl examples match the recorded output of etcdctl', { timeout: 600_000 }, async () => {
		assert.deepEqual(await playOn(startMember, ctlInProcess), JSON.parse(readFileSync(RECORD, 'utf8')));
	});
}
