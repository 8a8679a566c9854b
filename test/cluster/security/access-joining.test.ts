/** A joining member that must refuse every request attracts none, but its operator can still request its status. */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startUnreachableJoiner } from '../../support/access/unreachable-joiner.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';

test('joining member: the leader cannot reach it', async (t) => {
	const { voters, joiner } = await startUnreachableJoiner(t);

	await t.test('joining member: a client that lists it first writes through another member', async () => {
		const { code, stderr } = await quorateCtl(`${joiner.clientUrl},${voters[0].clientUrl}`, ['--dial-timeout=2s', 'put', 'k', 'v']);
		assert.equal(code, 0, stderr);
	});

	await t.test('joining member: endpoint status reports that it has no leader', async () => {
		const { stdout, stderr } = await quorateCtl(joiner.clientUrl, ['endpoint', 'status']);
		assert.match(stdout, /no leader/, stderr);
	});
});
