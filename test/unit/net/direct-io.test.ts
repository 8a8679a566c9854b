import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { TLSSocket } from 'node:tls';
import { DirectWriter, readDirectly, SoleWriter } from '../../../src/net/direct-io.ts';

const MUCH = Buffer.from(new Uint32Array(2 ** 22).map((_, i) => i).buffer);

async function openPair(t: TestContext) {
	const server = createServer().listen(0, '127.0.0.1');
	await once(server, 'listening');
	const far = connect((server.address() as AddressInfo).port, '127.0.0.1');
	const [near] = (await once(server, 'connection')) as [Socket];
	server.close();
	t.after(() => {
		near.destroy();
		far.destroy();
	});
	return { near, far };
}

test('direct io: this Node lets a plain socket be read past its stream', async (t) => {
	const { near, far } = await openPair(t);
	const heard: string[] = [];
	readDirectly(near, (chunk) => heard.push(Buffer.from(chunk).toString()));
	near.on('data', () => heard.push('by the stream'));
	far.end('a');
	await once(near, 'end');
	assert.deepEqual(heard, ['a']);
});

test('direct io: what was put back comes first, and all in order, though the reader pauses after each chunk', async (t) => {
	const { near, far } = await openPair(t);
	const chunks: Uint8Array[] = [];
	near.unshift(MUCH.subarray(0, 10));
	readDirectly(near, (chunk) => {
		assert.ok(!near.isPaused());
		chunks.push(chunk);
		near.pause();
		setImmediate(() => near.resume());
	});
	far.end(MUCH.subarray(10));
	await once(near, 'end');
	assert.ok(Buffer.concat(chunks).equals(MUCH));
});

test('direct io: what a full socket does not take follows by its stream, and nothing overtakes it', async (t) => {
	const { near, far } = await openPair(t);
	const writer = new DirectWriter(near);
	let direct = 0;
	for (let at = 0; at < MUCH.length; at += 100_000) {
		const part = MUCH.subarray(at, at + 100_000);
		const taken = writer.tryWrite(part);
		direct += taken;
		near.write(part.subarray(taken));
	}
	assert.ok(direct > 0 && near.writableLength > 0, 'both ways were taken');
	near.end();
	assert.ok((await buffer(far)).equals(MUCH));
});

test('direct io: nothing is written to the descriptor of a closed socket, which is that of the next one', async (t) => {
	const { near } = await openPair(t);
	const writer = new DirectWriter(near);
	near.destroy();
	await openPair(t);
	assert.equal(writer.tryWrite(Uint8Array.of(1)), 0);
});

test('direct io: nothing is written past the encryption', async (t) => {
	const secure = new TLSSocket((await openPair(t)).near, { isServer: true });
	const taken = new DirectWriter(secure).tryWrite(Uint8Array.of(1));
	secure.destroy();
	assert.equal(taken, 0);
});

test('direct io: a sole writer keeps the order between what the kernel takes and what the stream holds', async (t) => {
	const { near, far } = await openPair(t);
	const writer = new SoleWriter(near);
	const parts = Array.from({ length: 40 }, (_, i) => Buffer.alloc(500_000, i));
	const taken = parts.map((part) => writer.write(part));
	writer.end();
	assert.deepEqual([taken.at(-1), Buffer.concat(await far.toArray()).equals(Buffer.concat(parts))], [false, true]);
});

test('direct io: a sole writer knows at once that its socket is closed, and writes nothing to the next one', async (t) => {
	const { near } = await openPair(t);
	const writer = new SoleWriter(near);
	near.on('error', () => {});
	writer.write(Uint8Array.of(1));
	near.destroy();
	const isWritable = writer.isWritable;
	await openPair(t);
	writer.write(Uint8Array.of(2));
	assert.deepEqual([isWritable, writer.bytesWritten], [false, 1]);
});

test('direct io: large chunks are lent first, and those that are not taken are received in their place', async (t) => {
	const { near, far } = await openPair(t);
	const chunks: Uint8Array[] = [];
	let offers = 0;
	const takeEveryOther = (lent: Uint8Array): boolean => ++offers % 2 === 0 && chunks.push(lent.slice()) > 0;
	readDirectly(near, (chunk) => chunks.push(chunk), takeEveryOther);
	far.end(MUCH);
	await once(near, 'end');
	assert.deepEqual([offers > 1, Buffer.concat(chunks).equals(MUCH)], [true, true]);
});

for (const pauses of [false, true]) {
	test(`direct io: a borrower who ${pauses ? 'pauses gets no more than 64' : 'goes on gets up to 256'} KiB at a time`, async (t) => {
		const { near, far } = await openPair(t);
		let largest = 0;
		const borrow = ({ length }: Uint8Array): boolean => {
			largest = Math.max(largest, length);
			if (pauses) {
				near.pause();
				setImmediate(() => near.resume());
			}
			return true;
		};
		readDirectly(near, () => {}, borrow);
		far.end(MUCH);
		await once(near, 'end');
		assert.equal(largest, (pauses ? 64 : 256) * 2 ** 10);
	});
}
