/** Attacks at the level of TCP, TLS and HTTP/1.1: silent connections, slowloris, floods, unread responses, and DNS rebinding. */
import { isFullForm } from '../full-form.ts';
import { type Attack, attack } from './attack.ts';

const GET = 'GET /v2/keys/attacks?recursive=true HTTP/1.1\r\nHost: localhost\r\n\r\n';
const POLL = 'GET /v2/keys/nothing-comes?wait=true HTTP/1.1\r\nHost: localhost\r\n\r\n';
const REBOUND = 'PUT /v2/keys/rebound?value=1 HTTP/1.1\r\nHost: evil.example\r\nOrigin: http://evil.example\r\n\r\n';
/** The first bytes of a ClientHello. The rest is never sent. */
const HALF_HELLO = Buffer.from('16030100c8010000c40303', 'hex');
/** A slowloris client sends rarely, to hold its connection for long. The short run needs a shorter interval to send at least once. */
const TRICKLE_MS = isFullForm ? 200 : 40;

export const CONNECTION_ATTACKS: Readonly<Record<string, Attack>> = {
	'silent connections': attack({ threat: 'T7', connections: 3_000 }),
	'silent connections at the peer port': attack({ threat: 'T7', listener: 'peer', connections: 1_500 }),
	'stalled TLS handshakes': attack({ threat: 'T6', listener: 'tls', connections: 1_000, hello: () => HALF_HELLO }),
	'slowloris headers': attack({
		threat: 'T7',
		connections: 1_000,
		hello: () => Buffer.from('GET /version HTTP/1.1\r\nHost: localhost\r\nX: '),
		more: () => Buffer.from('x'),
		everyMs: TRICKLE_MS,
	}),
	'slowloris bodies': attack({
		threat: 'T7',
		connections: 1_000,
		hello: () => Buffer.from('PUT /v2/keys/slow HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100000\r\n\r\nvalue='),
		more: () => Buffer.from('x'),
		everyMs: TRICKLE_MS,
	}),
	'pipelined long polls': attack({ threat: 'T12', connections: 500, hello: () => Buffer.from(POLL.repeat(30)) }),
	'floods of pipelined requests': attack({
		threat: 'T12',
		connections: 50,
		hello: () => Buffer.from(POLL.repeat(200)),
	}),
	'unread responses': attack({
		threat: 'T10',
		connections: 100,
		readsResponses: false,
		hello: () => Buffer.from(GET.repeat(30)),
	}),
	'DNS rebinding': attack({ threat: 'T16', connections: 20, more: () => Buffer.from(REBOUND), everyMs: 10 }),
};
