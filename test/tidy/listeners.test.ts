/** Every listener comes from one builder, so that none can lack the connection limits or the host and origin guards. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sourceFiles } from './source-tree.ts';

const BUILDER = 'src/net/listeners/listener.ts';
const CLIENT_SERVERS = 'src/server/transport/client-listener.ts';
/** Occupies the peer port of a member that has not started, to test whether the port is reachable. */
const DOCTOR = 'src/admin/doctor/unstarted/peers.ts';
/** Performs one handshake in memory, without a port. */
const TRIAL = 'src/net/tls/trial-handshake.ts';

/** The parts of a listener, each with the only files that may define or use it. */
const PARTS: readonly (readonly [name: string, pattern: RegExp, files: readonly string[]])[] = [
	['bindUrls', /\bbindUrls?\b/, ['src/net/bind-url.ts', BUILDER, DOCTOR]],
	['makeGatedServer', /\bmakeGatedServer\b/, ['src/net/connection-gate.ts', BUILDER]],
	['makeSecureServer', /\bmakeSecureServer\b/, ['src/net/tls/secure-server.ts', BUILDER, TRIAL]],
	['ProtocolSniffer', /\bProtocolSniffer\b/, ['src/net/protocol-sniffer.ts', BUILDER]],
	['openListener', /\bopenListener\b/, [BUILDER, CLIENT_SERVERS, 'src/net/peers/listen.ts']],
	['ClientHttp1', /\bClientHttp1\b/, ['src/server/transport/http1/http1-server.ts', CLIENT_SERVERS]],
	['H2RpcEngine', /\bH2RpcEngine\b/, ['src/server/transport/http2/rpc-engine.ts', CLIENT_SERVERS]],
	[
		"Node's servers",
		/\bcreate(Secure)?Server\b|\bnew (\w+\.)?Server\b/,
		[
			// The parts of the builder.
			'src/net/bind-url.ts',
			'src/net/connection-gate.ts',
			'src/net/peers/listen.ts',
			'src/net/tls/secure-server.ts',
			'src/server/transport/http1/http1-server.ts',
			// Forwards TCP connections to a member's listener without reading them.
			'src/proxy/gateway/gateway.ts',
			// These servers give no access to a store.
			DOCTOR,
			'src/admin/ctl/mirror/metrics-page.ts',
			'src/cli/check-latency.ts',
			'src/clients/testing/ports.ts',
			'src/storage/data-dir/socket-lock.ts',
		],
	],
];

const files = sourceFiles('src', 'workers');

for (const [name, pattern, allowed] of PARTS) {
	test(`tidy: listeners: only the listed files use ${name}`, () => {
		const users = files.filter(({ code }) => pattern.test(code)).map(({ path }) => path);
		assert.deepEqual(users, allowed.toSorted(), `build listeners with ${BUILDER}; ${name}: used in ${users.join(', ')}`);
	});
}

test("tidy: listeners: no request handler reads the client's certificate from the socket, which has none once it is closed", () => {
	const readers = files.filter(({ path, code }) => /^src\/(server|proxy)\//.test(path) && /\bgetPeerCertificate\b/.test(code));
	assert.deepEqual(
		readers.map(({ path }) => path),
		[],
		'use clientNameOf in src/net/tls/secure-socket.ts',
	);
});
