/** A WebSocket's messages as an async iterable. WebSockets have no backpressure, so the connection is closed if the consumer falls too far behind. */

const WAITING_CHARACTERS_MAX = 8 * 2 ** 20;

export class SocketMessages implements AsyncIterable<string> {
	readonly #socket: WebSocket;
	#waiting: string[] = [];
	#characters = 0;
	#isOver = false;
	#isFull = false;
	#wake: () => void = () => {};

	/** `first` is sent as soon as the socket opens. */
	constructor(socket: WebSocket, first: string) {
		this.#socket = socket;
		socket.onopen = () => socket.send(first);
		socket.onmessage = ({ data }) => this.#take(String(data));
		socket.onclose = () => this.end();
		socket.onerror = () => this.end();
	}

	/** True if the connection was closed because the consumer was too slow. The caller must reconnect to get the messages that it missed. */
	get isFull(): boolean {
		return this.#isFull;
	}

	/** Closes the socket. Messages that have already arrived can still be read. */
	end(): void {
		this.#isOver = true;
		this.#socket.onmessage = null;
		this.#socket.close();
		this.#wake();
	}

	async *[Symbol.asyncIterator](): AsyncGenerator<string, void, undefined> {
		for (;;) {
			const arrived = this.#waiting;
			this.#waiting = [];
			for (const text of arrived) {
				yield text;
				this.#characters -= text.length;
			}
			if (this.#waiting.length === 0) {
				if (this.#isOver) {
					return;
				}
				await new Promise<void>((resolve) => {
					this.#wake = resolve;
				});
			}
		}
	}

	#take(text: string): void {
		this.#waiting.push(text);
		this.#characters += text.length;
		if (this.#characters > WAITING_CHARACTERS_MAX) {
			this.#isFull = true;
			this.end();
		} else {
			this.#wake();
		}
	}
}
