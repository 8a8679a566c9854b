/** Long polls over raw sockets, so that a test can afford thousands of them. Each has one connection, which is reused for the next poll. */
import { connect, type Socket } from 'node:net';

const HEAD_END = '\r\n\r\n';
const BODY_END = '0\r\n\r\n';

export class LongPoll {
	readonly #socket: Socket;
	readonly #head: string;
	#text = '';
	#onHeaders: ((index: number) => void) | null = null;
	#onBody: ((body: string) => void) | null = null;
	#fail: (error: Error) => void = () => {};

	/** `target` is the path and query. */
	static async open(url: string, target: string): Promise<LongPoll> {
		const { hostname, port, host } = new URL(url);
		const socket = connect({ host: hostname, port: Number(port) });
		await new Promise<void>((resolve, reject) => {
			socket.once('connect', resolve);
			socket.once('error', reject);
		});
		return new LongPoll(socket, `GET ${target} HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
	}

	private constructor(socket: Socket, head: string) {
		this.#socket = socket;
		this.#head = head;
		socket.setEncoding('latin1');
		socket.on('data', (text: string) => this.#onData(text));
		socket.on('error', (error) => this.#fail(error));
		socket.on('close', () => this.#fail(new Error('the connection was closed')));
	}

	/** Sends a poll. `begun` resolves with X-Etcd-Index when the headers arrive, and `body` resolves with the response body. */
	begin(): { readonly begun: Promise<number>; readonly body: Promise<string> } {
		this.#text = '';
		let reject: (error: Error) => void = () => {};
		const body = new Promise<string>((resolve, rejectBody) => {
			this.#onBody = resolve;
			reject = rejectBody;
		});
		const begun = new Promise<number>((resolve, rejectBegun) => {
			this.#onHeaders = resolve;
			this.#fail = (error) => {
				rejectBegun(error);
				reject(error);
			};
		});
		body.catch(() => {});
		this.#socket.write(this.#head);
		return { begun, body };
	}

	close(): void {
		this.#fail = () => {};
		this.#socket.destroy();
	}

	#onData(text: string): void {
		this.#text += text;
		const end = this.#text.indexOf(HEAD_END);
		if (end === -1) {
			return;
		}
		this.#onHeaders?.(Number(/^x-etcd-index: (\d+)/im.exec(this.#text)?.[1] ?? Number.NaN));
		this.#onHeaders = null;
		if (this.#text.endsWith(BODY_END)) {
			const onBody = this.#onBody;
			this.#onBody = null;
			onBody?.(this.#text.slice(end + HEAD_END.length).split('\r\n')[1] ?? '');
		}
	}
}
