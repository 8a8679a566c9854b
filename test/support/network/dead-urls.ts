/** URLs for members that do not exist. They point to ports of this process that close every connection immediately. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';

async function deadUrl(): Promise<string> {
	const server = createServer((socket) => socket.destroy());
	server.listen(0, '127.0.0.1');
	await once(server, 'listening');
	server.unref();
	return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export const [DEAD_URL, DEAD_URL_2, DEAD_URL_3] = await Promise.all([deadUrl(), deadUrl(), deadUrl()]);
