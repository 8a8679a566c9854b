/** Runs members under limits on threads, virtual memory and open files. A member must either work or name the limit. */
// Tier: extended
// Needs: root
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';

// The limits are those of the build. From source, the loader needs threads and memory of its own.
process.env['QUORATE_DIST'] = '1';

const KIB_PER_GIB = 2 ** 20;
const CGROUPS = existsSync('/sys/fs/cgroup/pids') ? '/sys/fs/cgroup/pids' : '/sys/fs/cgroup';
const groups: string[] = [];

after(async () => {
	for (const group of groups) {
		await eventually(() => rmdirSync(group), { what: 'an empty cgroup' });
	}
});

function makeCgroup(threadsMax: string) {
	const path = mkdtempSync(join(CGROUPS, 'quorate-test-'));
	groups.push(path);
	const setLimit = (limit: string): void => writeFileSync(join(path, 'pids.max'), limit);
	setLimit(threadsMax);
	return { enter: `echo $$ > ${path}/cgroup.procs`, setLimit, exhaust: () => setLimit(readFileSync(join(path, 'pids.current'), 'utf8')) };
}

/** `setUp` is a shell command that applies the limit. */
async function startLimited(t: TestContext, setUp: string, flags: Readonly<Record<string, string>> = {}): Promise<Member> {
	const member = await startMember({
		flags,
		wrap: (command, args) => ({ command: 'sh', args: ['-c', `${setUp} && exec "$0" "$@"`, command, ...args] }),
	});
	t.after(() => member.kill());
	return member;
}

const succeeds = async (member: Member, ...args: readonly string[]): Promise<boolean> => (await quorateCtl(member.clientUrl, args)).code === 0;

const REQUESTS: Readonly<Record<string, (member: Member) => Promise<boolean>>> = {
	'a password hash': (member) => succeeds(member, 'user', 'add', 'user:password'),
	'a snapshot': (member) => succeeds(member, 'snapshot', 'save', join(makeTempDirectory('snapshot'), 'db')),
	'a CPU profile': async (member) => (await fetch(`${member.clientUrl}/debug/pprof/profile?seconds=1`)).ok,
};

for (const [name, request] of Object.entries(REQUESTS)) {
	test(`cluster: process limits: ${name} fails at the thread limit, and works once the limit is raised`, async (t) => {
		const group = makeCgroup('max');
		const member = await startLimited(t, group.enter, { 'enable-pprof': 'true' });
		group.exhaust();
		assert.equal(await Promise.race([request(member), member.ended]), false);
		group.setLimit('max');
		assert.equal(await Promise.race([request(member), member.ended]), true);
	});
}

test('cluster: process limits: a backup job that cannot start names the thread limit', async (t) => {
	const member = await startLimited(t, makeCgroup('24').enter, { placement: 'own', 'backup-target': makeTempDirectory('backups') });
	assert.match((await quorateCtl(member.clientUrl, ['backup', 'list'])).stderr, /pids\.max \(TasksMax=\) is 24/);
});

for (const [name, setUp] of [
	['24 threads', () => makeCgroup('24').enter],
	['a data limit of 2 GiB', () => `ulimit -d ${2 * KIB_PER_GIB}`],
] as const) {
	test(`cluster: process limits: a member with a thread per actor works with ${name}`, async (t) => {
		const member = await startLimited(t, setUp(), { placement: 'own' });
		assert.equal(await succeeds(member, 'user', 'add', 'user:password'), true);
	});
}

for (const [name, setUp, message] of [
	['threads for file I/O', () => makeCgroup('9').enter, /pids\.max \(TasksMax=\) is 9/],
	['threads for the actors', () => makeCgroup('14').enter, /pids\.max \(TasksMax=\) is 14/],
	['data memory', () => `ulimit -d ${KIB_PER_GIB * 0.75}`, /ulimit -d \(LimitDATA=\) is 786432 KiB/],
	['address space', () => `ulimit -v ${16 * KIB_PER_GIB}`, /ulimit -v \(LimitAS=\)/],
] as const) {
	test(`cluster: process limits: a start without enough ${name} names the limit`, async (t) => {
		await assert.rejects(startLimited(t, setUp(), { placement: 'own' }), message);
	});
}

test('cluster: process limits: a member with 256 descriptors serves several connections', async (t) => {
	const member = await startLimited(t, 'ulimit -n 256');
	const client = new KvClient(member.clientUrl);
	t.after(() => client.close());
	await client.put('key', 'first');
	assert.equal(await succeeds(member, 'put', 'key', 'second'), true);
});
