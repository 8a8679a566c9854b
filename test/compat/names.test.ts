/** Checks that this build has every flag and metric of the last release. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_NAMES } from '../../src/config/options/table.ts';
import { fetchMetrics } from '../support/clients/metrics-text.ts';
import { startMember } from '../support/members/member.ts';
import { LAST_RELEASE } from '../support/members/releases.ts';
import { Samples } from './samples.ts';

const samples = new Samples(LAST_RELEASE);

test('compat: names: every metric of the last release still exists, with the same type', async (t) => {
	const member = await startMember({ name: 'm', dataDir: await samples.unpack('stopped') });
	t.after(() => member.stop());
	const families = await fetchMetrics(member.clientUrl);
	const missing = samples.lines('metrics.txt').filter((line) => {
		const [name = '', type] = line.split(' ');
		return families.get(name)?.type !== type;
	});
	assert.deepEqual(missing, []);
});

test('compat: names: every flag of the last release still exists', () => {
	const missing = samples.lines('flags.txt').filter((flag) => !ALL_NAMES.includes(flag.replace('--', '')));
	assert.deepEqual(missing, []);
});
