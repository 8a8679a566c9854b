import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Context } from '../../../../../src/admin/ctl/command.ts';
import { invite } from '../../../../../src/admin/ctl/members/invitation.ts';
import { checkNewMember } from '../../../../../src/admin/ctl/members/new-member.ts';
import type { Invitation } from '../../../../../src/base/invitations.ts';
import { type JoinToken, readToken, unseal } from '../../../../../src/daemon/join-token.ts';

/** Returns the options that a machine receives when it joins as m4, in a cluster with this client URL. */
async function optionsOf(
	clientUrl: string,
	flags: Readonly<Record<string, string>>,
	peerUrl = 'https://m4.test:2380',
): Promise<Readonly<Record<string, string>>> {
	const values: Buffer[] = [];
	const context = {
		flags: { text: (name: string) => flags[name] ?? '', milliseconds: () => 60_000 },
		session: {
			call: async (_: unknown, { value }: { readonly value?: Buffer }) => {
				values.push(...(value === undefined ? [] : [value]));
				return { message: {} };
			},
		},
	} as unknown as Context;
	const members = [{ name: 'm1', peerURLs: ['https://m1.test:2380'], clientURLs: [clientUrl] }];
	const { token } = await invite(context, { name: 'm4', peerUrls: [peerUrl], clientUrls: [], members, becomes: 'voter' }, null);
	const { sealed } = JSON.parse(String(values[0])) as Invitation;
	return unseal(sealed, readToken(token) as JoinToken)?.options ?? {};
}

test("ctl: invitation: a new member can listen on its scheme's default port", async () => {
	const given = await optionsOf('https://m1.test:2379', { 'client-urls': 'https://m4.test:443' });
	assert.equal(given['listen-client-urls'], 'https://0.0.0.0:443');
	const asOthers = await optionsOf('https://m1.test:443', {});
	assert.equal(asOthers['advertise-client-urls'], 'https://m4.test:443');
	assert.equal(asOthers['listen-client-urls'], 'https://0.0.0.0:443');
});

test('ctl: invitation: as in etcd, a host name may end in a number', async () => {
	const context = { flags: { text: () => '' } } as unknown as Context;
	checkNewMember(context, 'm4', ['http://etcd.2:2380']);
	assert.throws(() => checkNewMember(context, 'm4', ['http://10.0.0.256:2380']), /--peer-urls=http:\/\/10\.0\.0\.256:2380: must be/);
	const options = await optionsOf('https://m1.test:2379', {}, 'https://etcd.2:2380');
	assert.deepEqual([options['listen-peer-urls'], options['advertise-client-urls']], ['https://0.0.0.0:2380', 'https://etcd.2:2379']);
});
