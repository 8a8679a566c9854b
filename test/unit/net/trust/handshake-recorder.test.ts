/** The memory of a recording. test/unit/net/tls/secure-server.test.ts and redials.test.ts check its content. */
import assert from 'node:assert/strict';
import { duplexPair } from 'node:stream';
import { test } from 'node:test';
import { connect, createServer } from 'node:tls';
import { type Recording, recordHandshake } from '../../../../src/net/trust/handshake-recorder.ts';
import { der } from '../../../support/certificates/forge.ts';
import { authority, leaf, pemOf } from '../../../support/certificates/shapes.ts';

test('trust: recorder: the recording of a large certificate reserves little more than its size', async () => {
	const large = leaf(authority(null), { extensions: { '1.2.3.4': der(0x04, Buffer.alloc(35_000)) } });
	const [near, far] = duplexPair();
	createServer(pemOf({ chain: [large], anchors: [] })).emit('connection', far);
	const socket = connect({ socket: near, rejectUnauthorized: false });
	const { bytes } = await new Promise<Recording>((resolve) => recordHandshake(socket, { sender: 'server' }, resolve));
	socket.destroy();
	far.destroy();
	assert.ok(bytes.buffer.byteLength < 1.2 * bytes.length, `${bytes.buffer.byteLength} bytes are reserved for ${bytes.length}`);
});
