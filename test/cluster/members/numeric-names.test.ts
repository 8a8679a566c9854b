/** Node's URL parser rejects a host name whose last label is a number, but etcd accepts it. */
// Tier: extended
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { startCluster } from '../../support/members/cluster.ts';

test('cluster: peer URLs: members whose host name ends in a number form a cluster', async (t) => {
	const resolver = join(makeTempDirectory('resolver'), 'loopback.cjs');
	writeFileSync(resolver, "const dns = require('node:dns'), { lookup } = dns; dns.lookup = (_, ...rest) => lookup('127.0.0.1', ...rest);");
	const rename = (arg: string): string => (arg.startsWith('--initial-') ? arg.replaceAll('127.0.0.1', 'etcd.2') : arg);
	const cluster = await startCluster(2, { wrap: (command, args) => ({ command, args: ['--require', resolver, ...args.map(rename)] }) });
	t.after(() => cluster.destroy());
	for (const { client } of cluster.members) {
		await client.put('key', 'value');
	}
	assert.match(await (await fetch(`${cluster.members[0].clientUrl}/v2/members`)).text(), /http:\/\/etcd\.2:/);
});
