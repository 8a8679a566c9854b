/** A fleet of clients that starts at once waits for bcrypt, and no client is refused. */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { startMember } from '../../support/members/member.ts';

test('cluster: login bursts: 200 users are added at once, and 1,000 clients on one address then log in at once', async (t) => {
	const member = await startMember({ flags: { 'bcrypt-cost': '6' } });
	const client = new AuthClient(member.clientUrl);
	t.after(() => Promise.all([client.close(), member.kill()]));
	const names = Array.from({ length: 200 }, (_, i) => `user${i}`);
	await Promise.all(names.map((name) => client.change('UserAdd', pb.AuthUserAddRequest.encode({ name, password: name }).finish())));
	await client.enable('password');
	const tokens = await Promise.all(names.flatMap((name) => Array.from({ length: 5 }, () => client.login(name, name))));
	assert.equal(new Set(tokens).size, 1_000);
});
