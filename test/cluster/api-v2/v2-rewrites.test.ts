/**
 * Many clients concurrently overwrite the same v2 keys with values of varying sizes, and the member is then restarted. ROUNDS and SECONDS set the
 * length.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { SeededRandom } from '../../../src/base/random.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { testSeed } from '../../support/seed.ts';

const rounds = Number(process.env['ROUNDS'] ?? 2);
const seconds = Number(process.env['SECONDS'] ?? 0);
const seed = testSeed();
const CALLERS = 16;
/** Minimum number of writes per client and round, even on a slow machine. */
const WRITES_MIN = 4;
const KEYS = 20;
const BYTES_MIN = 200;
const BYTES_MAX = 12_200;

interface Node {
	readonly key: string;
	readonly value: string;
	readonly modifiedIndex: number;
}

/** Returns a value that starts with its own checksum. */
function makeValue(random: SeededRandom): string {
	const text = String(random.below(2 ** 31))
		.repeat(BYTES_MAX)
		.slice(0, BYTES_MIN - 40 + random.below(BYTES_MAX - BYTES_MIN));
	return createHash('sha1').update(text).digest('hex') + text;
}

function isIntact({ value }: Node): boolean {
	return createHash('sha1').update(value.slice(40)).digest('hex') === value.slice(0, 40);
}

async function write(member: Member, random: SeededRandom, end: number): Promise<number> {
	let written = 0;
	while (written < WRITES_MIN || performance.now() < end) {
		const body = new URLSearchParams({ value: makeValue(random) });
		const { status } = await fetch(`${member.clientUrl}/v2/keys/docs/${random.below(KEYS)}`, { method: 'PUT', body });
		assert.ok(status === 200 || status === 201, String(status));
		written++;
	}
	return written;
}

async function documents(member: Member): Promise<readonly Node[]> {
	const response = await fetch(`${member.clientUrl}/v2/keys/docs?sorted=true`);
	const { node } = (await response.json()) as { readonly node: { readonly nodes: readonly Node[] } };
	return node.nodes;
}

test(`v2: rewrites: ${CALLERS} clients overwrite ${KEYS} keys concurrently: the member restarts each time with all values intact`, async () => {
	const member = await startMember();
	const random = new SeededRandom(seed);
	let written = 0;
	for (let round = 1; round <= rounds; round++) {
		const end = performance.now() + 1_000 * seconds;
		const counts = await Promise.all(Array.from({ length: CALLERS }, () => write(member, random.fork(), end)));
		written += counts.reduce((sum, count) => sum + count, 0);
		const before = await documents(member);
		assert.equal((await member.stop()).code, 0);
		await member.start();
		const after = await documents(member);
		assert.deepEqual([after, after.filter((node) => !isIntact(node))], [before, []], `round ${round}`);
		console.log(`progress: round ${round} of ${rounds}: ${written} writes`);
	}
	console.log(`figure: ${rounds} rounds with ${written} writes: the member restarted each time with all values intact`);
	await member.stop();
});
