/**
 * Tests etcdctl's long-running commands: make-mirror to Debian's etcd and back, and lease keep-alive. A full run (npm run prove -- clients) adds
 * check datascale, and check perf, which takes a minute.
 */
// Needs: etcd, etcdctl
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { removeTempDirectory } from '../support/cleanup.ts';
import { etcdctl } from '../support/clients/etcdctl.ts';
import { LeaseClient } from '../support/clients/lease-client.ts';
import { eventually } from '../support/eventually.ts';
import { isFullForm } from '../support/full-form.ts';
import { type Member, startMember } from '../support/members/member.ts';
import { type Child, startProgram } from '../support/processes/child-process.ts';
import { run } from '../support/processes/run.ts';
import { configurations } from './configurations.ts';
import { usePair } from './pair.ts';

const CHECK_WITHIN_MS = 180_000;
const KEYS = 300;
/** All keys are put at once, so the last put waits for the others. */
const BULK_DEADLINE_MS = 60_000;

/** Returns the keys and values below a prefix, with the prefix removed. */
async function contentOf(member: Member, prefix: string): Promise<readonly string[]> {
	const { kvs } = await member.client.range(prefix, { rangeEnd: `${prefix.slice(0, -1)}0` });
	return kvs.map(({ key, value }) => `${key.slice(prefix.length)}=${value}`);
}

interface Mirror {
	readonly from: Member;
	readonly prefix: string;
	readonly to: Member;
	readonly destination: string;
}

function startMirror({ from, prefix, to, destination }: Mirror): Child {
	const args = ['--endpoints', from.clientUrl, 'make-mirror', '--prefix', prefix, '--dest-prefix', destination, new URL(to.clientUrl).host];
	return startProgram('etcdctl', args, { ETCDCTL_API: '3' });
}

async function untilMirrored(mirror: Mirror): Promise<void> {
	const { from, prefix, to, destination } = mirror;
	const expected = (await contentOf(from, prefix)).join('\n');
	await eventually(async () => (await contentOf(to, destination)).join('\n') === expected, {
		what: `${destination} to match ${prefix}`,
		everyMs: 200,
	});
}

/** Checks that the mirror copies the existing keys, and then the changes made while it runs. */
async function mirrorWhileWriting(mirror: Mirror): Promise<void> {
	const { from, prefix } = mirror;
	const child = startMirror(mirror);
	try {
		await untilMirrored(mirror);
		for (let i = 0; i < 20; i++) {
			await from.client.put(`${prefix}live/${i}`, `live ${i}`);
		}
		await from.client.put(`${prefix}1`, 'changed');
		await from.client.delete(`${prefix}2`);
		// Deletes eleven keys in one revision.
		await from.client.delete(`${prefix}live/1`, { rangeEnd: `${prefix}live/2` });
		await untilMirrored(mirror);
	} finally {
		child.process.kill('SIGINT');
		await child.ended;
	}
}

for (const configuration of configurations()) {
	describe(`clients: etcdctl tools (${configuration.title})`, () => {
		const pair = usePair(configuration);

		test(`clients: etcdctl tools (${configuration.title}): make-mirror to etcd and back`, async () => {
			const { quorate, etcd } = pair();
			await Promise.all(Array.from({ length: KEYS }, (_, i) => quorate.client.put(`mirror/${i}`, `value ${i}`, BULK_DEADLINE_MS)));
			await mirrorWhileWriting({ from: quorate, prefix: 'mirror/', to: etcd, destination: 'copy/' });
			await mirrorWhileWriting({ from: etcd, prefix: 'copy/', to: quorate, destination: 'back/' });
			// One initial key was deleted, and so were eleven of the twenty new keys.
			assert.equal((await contentOf(quorate, 'back/')).length, KEYS - 1 + 20 - 11);
		});

		test(`clients: etcdctl tools (${configuration.title}): lease keep-alive keeps a lease until it is stopped`, async () => {
			const { quorate } = pair();
			const leases = new LeaseClient(quorate.clientUrl);
			try {
				const { id } = await leases.grant(0x77n, 3);
				await leases.put('kept', id);
				const keepAlive = startProgram('etcdctl', ['--endpoints', quorate.clientUrl, 'lease', 'keep-alive', '77'], { ETCDCTL_API: '3' });
				// etcdctl renews once a second, so four renewals take longer than the TTL.
				await keepAlive.waitForOutput(/(?:lease 0*77 keepalived with TTL\(3\)\n){4}/);
				assert.equal(await quorate.client.get('kept'), 'v');
				keepAlive.process.kill('SIGINT');
				await keepAlive.ended;
				await eventually(async () => (await quorate.client.get('kept')) === null, { what: 'the lease to expire' });
				const { code, stdout } = await etcdctl([quorate.clientUrl], ['lease', 'keep-alive', '77']);
				assert.deepEqual([code, stdout.trim()], [0, 'lease 0000000000000077 expired or revoked.']);
			} finally {
				leases.close();
			}
		});
	});
}

/** These tests are part of a full run only, because each takes a minute. */
function checks(): void {
	let member: Member;
	before(async () => {
		member = await startMember();
	});
	after(async () => {
		member.client.close();
		await member.kill();
		removeTempDirectory(member.dataDir);
	});

	const check = (...args: readonly string[]) =>
		run('etcdctl', ['--endpoints', member.clientUrl, 'check', ...args], { env: { ETCDCTL_API: '3' }, withinMs: CHECK_WITHIN_MS });

	test('clients: etcdctl check: datascale writes its keys, reads the memory and cleans up', async () => {
		const { code, stdout, stderr } = await check('datascale', '--load', 's', '--auto-compact', '--auto-defrag');
		assert.deepEqual([code, stderr.includes('rror')], [0, false], `${stdout}\n${stderr}`);
		console.log(`figure: check datascale: ${/Approximate system memory used : .*/.exec(stdout)?.[0]}`);
		assert.match(stdout, /^PASS: Approximate system memory used : [\d.]+ MB\.$/m);
		assert.deepEqual(await contentOf(member, '/etcdctl-check-datascale/'), []);
	});

	test('clients: etcdctl check: perf prints its verdicts, and no request fails', async () => {
		const { stdout, stderr } = await check('perf', '--load', 's', '--auto-compact', '--auto-defrag');
		// etcdctl prints no FAIL before a latency that is too high.
		const verdicts = stdout.match(/^(?:PASS: |FAIL: )?(?:Throughput|Slowest|Stddev).*/gm) ?? [];
		console.log(`figure: check perf: ${verdicts.join('; ')}`);
		// The verdicts need not be PASS, because the machine may be busy with other work.
		assert.equal(verdicts.length, 3, `${stdout}\n${stderr}`);
		assert.ok(!stdout.includes('too many errors'), stdout);
	});
}

if (isFullForm) {
	describe('clients: etcdctl check', checks);
}
