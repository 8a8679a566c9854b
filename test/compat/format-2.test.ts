/**
 * Checks that this build reads the compressed values written by commit 54acdbee, an early build with data format 2. The sample is
 * the data directory of a member that was killed after PUTS puts. Its first values were compressed without a dictionary, and the others with one.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { similarValue } from '../support/loads/similar-values.ts';
import { startMember } from '../support/members/member.ts';
import { Samples } from './samples.ts';

const PUTS = 100;
const KEYS = 40;
/** The hash that etcd computes after the same puts. */
const HASH = 2098737248;

test('compat: format 2: a member that was killed starts with every version of its keys', async () => {
	const member = await startMember({ name: 'm', dataDir: await new Samples('54acdbee').unpack('killed') });
	const random = new SeededRandom(1);
	for (let i = 0; i < PUTS; i++) {
		assert.equal(await member.client.get(`/registry/pods/${i % KEYS}`, { revision: i + 2 }), similarValue(1, random), `put ${i}`);
	}
	assert.equal((await member.client.hashKv()).hash, HASH);
	await member.stop();
});
