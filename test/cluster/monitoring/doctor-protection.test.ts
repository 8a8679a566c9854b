/** The notices of `quorate doctor` for a member that listens on all addresses. */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quorateDoctor } from '../../support/members/doctor.ts';
import { quorateCommand, startMember } from '../../support/members/member.ts';
import { outputOf } from '../../support/processes/run.ts';

test('cluster: doctor: a reachable member has notices and no findings, and users and the compactions of Kubernetes end theirs', async (t) => {
	const onAllAddresses = (arg: string): string => (arg.startsWith('--listen-client-urls') ? arg.replace('127.0.0.1', '0.0.0.0') : arg);
	const member = await startMember({ flags: { 'bcrypt-cost': '4' }, wrap: (command, args) => ({ command, args: args.map(onAllAddresses) }) });
	t.after(() => member.stop());
	const noticesOf = async (...flags: readonly string[]): Promise<readonly string[]> => {
		const { found, notices = [] } = await quorateDoctor(['--endpoints', member.clientUrl, ...flags]);
		assert.deepEqual(
			found.filter((finding) => !finding.includes('memoryFileSystem')),
			[],
		);
		return notices.map(({ name }) => name).filter((name) => /^no[A-Z]/.test(name));
	};
	assert.deepEqual(await noticesOf(), ['noTls', 'noAuthentication', 'noBackups', 'noCompaction']);
	for (const line of ['put compact_rev_key 1', 'user add root:secret', 'auth enable']) {
		const { command, args } = quorateCommand(['ctl', '--endpoints', member.clientUrl, '--command-timeout=60s', ...line.split(' ')], 'launcher');
		await outputOf(command, args);
	}
	assert.deepEqual(await noticesOf('--user', 'root:secret', '--command-timeout=60s'), ['noTls', 'noBackups']);
});
