/** Over TLS, every client listener gives the same responses over HTTP/2 as over HTTP/1.1, and the client port also serves gRPC. */
// Tier: extended
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { type ClientHttp2Session, connect, constants, type IncomingHttpHeaders } from 'node:http2';
import { after, before, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { promisify } from 'node:util';
import { clientOf, endMembers, type SecureMember, startSecureMembers } from '../../support/members/secure-members.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { type CertificateFiles, TestPki } from '../../support/network/test-pki.ts';

const run = promisify(execFile);

let pki: TestPki;
let good: CertificateFiles;
let secure: SecureMember;
let metricsPort: number;
let session: ClientHttp2Session;

before(async () => {
	pki = await TestPki.make();
	good = await pki.issue('client');
	[metricsPort = 0] = await freePorts(1);
	const [member] = await startSecureMembers(pki, ['m1'], () => ({ 'listen-metrics-urls': `https://127.0.0.1:${metricsPort}` }));
	secure = member as SecureMember;
	session = connect(secure.addresses.clientUrl, pki.clientTls(good));
	await curl('--http1.1', '/v2/keys/there', FORM);
});

after(async () => {
	session?.destroy();
	await endMembers(secure === undefined ? [] : [secure]);
});

interface CurlResponse {
	readonly status: string;
	readonly headers: readonly string[];
	readonly body: string;
}

/** Sends a request with curl, as a user would. */
async function curl(
	version: '--http1.1' | '--http2',
	path: string,
	more: readonly string[] = [],
	base = secure.addresses.clientUrl,
): Promise<CurlResponse> {
	const { ca, cert, key } = { ca: pki.ca, ...good };
	const { stdout } = await run('curl', ['-sS', '-i', version, '--cacert', ca, '--cert', cert, '--key', key, ...more, base + path], {
		maxBuffer: 2 ** 26,
	});
	const end = stdout.indexOf('\r\n\r\n');
	const [first = '', ...headers] = stdout.slice(0, end).split('\r\n');
	assert.match(first, version === '--http2' ? /^HTTP\/2 / : /^HTTP\/1\.1 /);
	return {
		status: first.split(' ')[1] ?? '',
		headers: headers
			.map(normalizeHeader)
			.filter((each) => each !== '')
			.sort(),
		body: stdout.slice(end + 4),
	};
}

/** Lowercases the header name. Returns '' for headers that depend on the connection or the time. */
function normalizeHeader(header: string): string {
	const [name = '', ...value] = header.split(':');
	return /^(date|connection|keep-alive)$/i.test(name) ? '' : `${name.toLowerCase()}:${value.join(':')}`;
}

const FORM = ['-X', 'PUT', '-d', 'value=some+text'];
const SAME: readonly (readonly [title: string, path: string, more?: readonly string[]])[] = [
	['health', '/health'],
	['the version', '/version'],
	['a range through the JSON gateway', '/v3/kv/range', ['-d', '{"key":"AA==","range_end":"AA=="}']],
	['a malformed request to the JSON gateway', '/v3/kv/range', ['-d', '{"key":']],
	['a v2 key', '/v2/keys/there'],
	['a v2 key that does not exist', '/v2/keys/nowhere/at/all'],
	['a path that is not served', '/nothing'],
	['HEAD', '/v2/keys/there', ['-I']],
	['a method that is not allowed', '/version', ['-X', 'DELETE']],
];

for (const [title, path, more] of SAME) {
	test(`cluster: http2 over tls: ${title} gets the same response as over HTTP/1.1`, async () => {
		assert.deepEqual(await curl('--http2', path, more), await curl('--http1.1', path, more));
	});
}

test('cluster: http2 over tls: metrics are served on both ports', async () => {
	for (const base of [secure.addresses.clientUrl, `https://127.0.0.1:${metricsPort}`]) {
		const { status, body } = await curl('--http2', '/metrics', [], base);
		assert.equal(status, '200');
		assert.match(body, /^etcd_server_has_leader 1$/m);
	}
});

interface PendingResponse {
	readonly headers: Promise<IncomingHttpHeaders>;
	readonly body: Promise<string>;
}

function send(headers: Readonly<Record<string, string>>, body = ''): PendingResponse {
	const stream = session.request(headers, { endStream: body === '' });
	if (body !== '') {
		stream.end(body);
	}
	const parts: Buffer[] = [];
	stream.on('data', (part: Buffer) => parts.push(part));
	return {
		headers: new Promise((resolve, reject) => stream.once('response', resolve).once('error', reject)),
		body: new Promise((resolve, reject) => stream.once('end', () => resolve(Buffer.concat(parts).toString())).once('error', reject)),
	};
}

test('cluster: http2 over tls: a long poll does not block other streams', async () => {
	const poll = send({ ':path': '/v2/keys/awaited?wait=true' });
	assert.equal((await poll.headers)[':status'], 200);
	const form = { ':path': '/v2/keys/awaited', ':method': 'PUT', 'content-type': 'application/x-www-form-urlencoded' };
	assert.equal((await send(form, 'value=here').headers)[':status'], 201);
	assert.equal(JSON.parse(await poll.body).node.value, 'here');
});

test('cluster: http2 over tls: large bodies pass in both directions', async () => {
	const value = Buffer.alloc(1_000_000, 'large').toString('base64');
	const put = send({ ':path': '/v3/kv/put', ':method': 'POST' }, JSON.stringify({ key: 'bGFyZ2U=', value }));
	assert.equal((await put.headers)[':status'], 200);
	const got = send({ ':path': '/v3/kv/range', ':method': 'POST' }, JSON.stringify({ key: 'bGFyZ2U=' }));
	assert.equal(JSON.parse(await got.body).kvs[0].value, value);
});

test('cluster: http2 over tls: canceling a request leaves the connection usable', async () => {
	const stream = session.request({ ':path': '/v2/keys/never?wait=true' });
	await new Promise((resolve) => stream.once('response', resolve));
	stream.close(constants.NGHTTP2_CANCEL);
	assert.equal((await send({ ':path': '/version' }).headers)[':status'], 200);
});

test('cluster: http2 over tls: gRPC is served on the same port', async () => {
	const client = clientOf(secure, pki, good);
	await client.put('by-grpc', 'a');
	client.close();
	const { body } = await curl('--http2', '/v3/kv/range', ['-d', `{"key":"${Buffer.from('by-grpc').toString('base64')}"}`]);
	assert.equal(JSON.parse(body).count, '1');
});

test('cluster: http2 over tls: a client that offers both protocols gets HTTP/2, in either order', async () => {
	for (const ALPNProtocols of [
		['h2', 'http/1.1'],
		['http/1.1', 'h2'],
	]) {
		const socket = connectTls({ port: Number(new URL(secure.addresses.clientUrl).port), host: '127.0.0.1', ALPNProtocols, ...pki.clientTls(good) });
		await new Promise((resolve) => socket.once('secureConnect', resolve));
		assert.equal(socket.alpnProtocol, 'h2');
		socket.destroy();
	}
});
