import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { test } from 'node:test';
import { GLOBAL_FLAGS } from '../../../../src/admin/ctl/global-flags.ts';
import type { FlagValues } from '../../../../src/base/arguments/flag-values.ts';
import { parse } from '../../../../src/base/arguments/parse-command.ts';
import { discoverEndpoints } from '../../../../src/clients/flags/srv-endpoints.ts';
import { DnsServer } from '../../../support/network/dns-server.ts';

const ROOT = { name: 'ctl', short: '', sharedFlags: GLOBAL_FLAGS, load: async () => async () => {} };

function flagsOf(...argv: readonly string[]): FlagValues {
	const parsed = parse(ROOT, argv);
	return parsed.kind === 'error' ? assert.fail(parsed.problem) : parsed.flags;
}

test('ctl: discover: endpoints come from the SRV records of a domain, TLS endpoints first', async (t) => {
	const server = await DnsServer.start({
		srv: {
			'_etcd-client-ssl._tcp.example.test': [{ target: 'a.example.test', port: 2379 }],
			'_etcd-client._tcp.example.test': [{ target: 'b.example.test', port: 2380 }],
		},
		a: {},
	});
	t.after(() => server.stop());
	const resolver = new Resolver();
	resolver.setServers([server.address]);
	assert.deepEqual(await discoverEndpoints(flagsOf('-d', 'example.test'), resolver), ['https://a.example.test:2379', 'http://b.example.test:2380']);
	assert.deepEqual(await discoverEndpoints(flagsOf('-d', 'example.test', '--insecure-discovery=false'), resolver), ['https://a.example.test:2379']);
	await assert.rejects(discoverEndpoints(flagsOf('-d', 'none.test'), resolver), /--discovery-srv=none.test: /);
});
