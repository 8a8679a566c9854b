/** Lookups share libuv's thread pool with fsyncs and password hashes. */
import assert from 'node:assert/strict';
import { pbkdf2 } from 'node:crypto';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { lookupPeer } from '../../../src/net/lookups.ts';
import { NODE_ADDRESS } from '../../helm/network.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { DnsServer } from '../../support/network/dns-server.ts';
import { isolateWithDns } from './named-cluster.ts';

isolateWithDns();

/** More than the pool has threads. */
const NAMES = 64;

test('network: DNS silence: fsyncs and hashes finish while more lookups hang than the thread pool has threads', async () => {
	const dns = await DnsServer.start({ srv: {}, a: {} }, { host: NODE_ADDRESS, port: 53 });
	dns.failure = 'silence';
	let ended = 0;
	for (let i = 0; i < NAMES; i++) {
		lookupPeer(`m${i}.test`, { all: true }, () => ended++);
	}
	await eventually(() => dns.queries.length > 0, { what: 'a query' });
	const file = await open(join(makeTempDirectory('pool'), 'file'), 'w');
	await file.write('data');
	await file.sync();
	await file.close();
	await promisify(pbkdf2)('password', 'salt', 1, 32, 'sha256');
	const endedBefore = ended;
	dns.stop();
	assert.equal(endedBefore, 0);
});
