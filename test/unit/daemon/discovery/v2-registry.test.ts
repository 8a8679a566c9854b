/** A discovery service may be any web server with static files, saved from an editor with a byte order mark or CRLF. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { V2Registry } from '../../../../src/daemon/discovery/v2-registry.ts';

const SIZE = JSON.stringify({ action: 'get', node: { key: '/_etcd/registry/t/_config/size', value: '3' } }, null, '\t');
const SAVED: Readonly<Record<string, Buffer>> = {
	mark: Buffer.from(`\uFEFF${SIZE}`),
	crlf: Buffer.from(SIZE.replaceAll('\n', '\r\n')),
	utf16: Buffer.from(`\uFEFF${SIZE}`, 'utf16le'),
};

const server = createServer((request, response) => {
	response.end(SAVED[(request.url ?? '').split('/')[1] ?? '']);
});
before(() => new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve)));
after(() => server.close());

for (const how of Object.keys(SAVED)) {
	test(`discovery: v2 registry: the size is read from a file saved as ${how}`, async () => {
		const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${how}`;
		const registry = new V2Registry({ url, proxy: '' }, async () => {});
		assert.equal(await registry.readSize(), '3');
	});
}
