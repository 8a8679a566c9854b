/** Sends many identical v2 writes, pipelined on one connection. Separate requests would cost this process more time than they cost the member. */
import { connect } from 'node:net';
import { waitingFor } from '../waits.ts';

/** A member accepts at most 32 pipelined requests without a response. */
const PIPELINE_DEPTH = 25;
const BODY = 'value=x';

/** Resolves once all writes have succeeded. `path` is relative to /v2/keys. */
export async function putPipelined(url: string, path: string, count: number): Promise<void> {
	const { hostname, port, host } = new URL(url);
	const lines = [
		`PUT /v2/keys${path} HTTP/1.1`,
		`Host: ${host}`,
		'Content-Type: application/x-www-form-urlencoded',
		`Content-Length: ${BODY.length}`,
	];
	const request = `${lines.join('\r\n')}\r\n\r\n${BODY}`;
	const socket = connect(Number(port), hostname).setEncoding('latin1');
	const completed = new Promise<void>((resolve, reject) => {
		let left = count;
		let responses = '';
		let expected = 0;
		const sendBatch = (): void => {
			expected = Math.min(PIPELINE_DEPTH, left);
			left -= expected;
			responses = '';
			if (expected === 0) {
				resolve();
			}
			socket.write(request.repeat(expected));
		};
		socket.on('data', (text) => {
			responses += text;
			// Each response ends with its JSON event and a newline.
			if (responses.split('}\n').length > expected) {
				const isDone = responses.match(/HTTP\/1\.1 20[01] /g)?.length === expected;
				if (isDone) {
					sendBatch();
				} else {
					reject(new Error(`some writes failed: ${responses}`));
				}
			}
		});
		socket.once('error', reject);
		socket.once('close', () => reject(new Error(`the connection closed with ${left} writes left to send`)));
		sendBatch();
	});
	try {
		await waitingFor(`${count} writes`, completed);
	} finally {
		socket.destroy();
	}
}
