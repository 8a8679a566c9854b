/** A TCP proxy that closes every connection once its client has sent a given number of bytes. It does not parse them, so it also works for TLS. */
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

export class CuttingProxy {
	readonly #server: Server;
	readonly #sockets = new Set<Socket>();
	/** The number of connections that reached the limit. */
	cuts = 0;

	static async open(targetUrl: string, bytesMax: number): Promise<CuttingProxy> {
		const proxy = new CuttingProxy(Number(new URL(targetUrl).port), bytesMax);
		await new Promise<void>((resolve) => proxy.#server.listen(0, '127.0.0.1', resolve));
		return proxy;
	}

	private constructor(port: number, bytesMax: number) {
		this.#server = createServer((client) => {
			const upstream = connect(port, '127.0.0.1');
			for (const socket of [client, upstream]) {
				this.#sockets.add(socket);
				socket.on('error', () => {});
				socket.on('close', () => this.#sockets.delete(socket));
			}
			upstream.on('close', () => client.destroy());
			client.on('close', () => upstream.end());
			upstream.pipe(client);
			let bytes = 0;
			client.on('data', (chunk: Buffer) => {
				bytes += chunk.length;
				if (bytes <= bytesMax) {
					upstream.write(chunk);
				} else {
					this.cuts += 1;
					client.destroy();
				}
			});
		});
	}

	get url(): string {
		return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
	}

	close(): void {
		this.#server.close();
		for (const socket of this.#sockets) {
			socket.destroy();
		}
	}
}
