/** The check that a proxy is not its own endpoint. These tests neither listen nor connect. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rejectSelfEndpoint } from '../../../src/proxy/address.ts';
import { readArguments } from '../../../src/proxy/arguments.ts';
import { HIDDEN_FLAGS, PROXY_FLAGS, REFUSED_FLAGS } from '../../../src/proxy/flags.ts';
import { readSettings } from '../../../src/proxy/settings.ts';

test('proxy: address: an endpoint must not be the proxy itself, under any of its addresses', async () => {
	const member = { host: 'localhost', port: 2379 };
	for (const host of ['127.0.0.1', 'localhost', '0.0.0.0', '::']) {
		await assert.rejects(rejectSelfEndpoint('proxy', { host, port: 2379 }, [member]), /--endpoints=localhost:2379: must not be the proxy itself/);
	}
	await rejectSelfEndpoint('proxy', { host: '0.0.0.0', port: 23790 }, [member]);
});

test('proxy: address: listening on the address of the default endpoint is rejected', async () => {
	const served = { name: 'grpc-proxy', about: 'About.', flags: PROXY_FLAGS, inner: HIDDEN_FLAGS, refused: REFUSED_FLAGS };
	const wanted = readArguments(served, ['start', '--listen-addr=127.0.0.1:2379']);
	assert.ok(wanted.kind === 'start');
	await assert.rejects(readSettings(wanted.flags), /must not be the proxy itself \(--listen-addr=127.0.0.1:2379\)/);
});

test('proxy: address: an IPv6 endpoint is recognized as the proxy itself in any spelling', async () => {
	for (const host of ['::1', '0.0.0.0']) {
		await assert.rejects(rejectSelfEndpoint('proxy', { host, port: 2379 }, [{ host: '0:0::01', port: 2379 }]), /must not be the proxy itself/);
	}
});
