/**
 * Runs loads that programs using etcd's Go client put on one connection, and that etcd tolerates. The connection must never be lost, and no call may
 * fail.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { type Member, startMember } from '../../support/members/member.ts';
import { run } from '../../support/processes/run.ts';

const HERE = fileURLToPath(new URL('.', import.meta.url));
/** Ignored by git, so that later runs reuse the build. */
const PROGRAM = fileURLToPath(new URL('../../../.prove/streams', import.meta.url));
const WITHIN_MS = 600_000;

/** Maps each description to the program's load name and its count argument. */
const LOADS: Readonly<Record<string, readonly [load: string, count: number]>> = {
	'one reader, whose client sends a BDP ping after each response': ['pings', 2_000],
	'60 kB values with a fixed flow-control window': ['windows', 1_000],
	'3,000 streams that are canceled at once': ['cancels', 3_000],
	'60 kB of metadata': ['metadata', 60_000],
	"errors with advice, which must match etcd's errors": ['advice', 3],
};

let member: Member;

before(async () => {
	const { code, stderr } = await run('go', ['build', '-o', PROGRAM, '.'], { cwd: HERE, withinMs: WITHIN_MS });
	assert.equal(code, 0, stderr);
	member = await startMember();
});

after(async () => {
	member.client.close();
	await member.kill();
});

for (const [what, [load, count]] of Object.entries(LOADS)) {
	test(`clients: streams: ${what}: the connection survives`, async () => {
		const { stdout, stderr } = await run(PROGRAM, [load, new URL(member.clientUrl).host, String(count)], { withinMs: WITHIN_MS });
		assert.deepEqual(JSON.parse(stdout || '{}'), { failures: {}, lost: 0 }, stderr);
	});
}
