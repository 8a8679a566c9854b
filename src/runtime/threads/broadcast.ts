/** A BroadcastChannel that carries only the messages that protocol/routes.ts lists for it. It does not keep its thread alive. */
import { BroadcastChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import type { Broadcasts } from '../../protocol/routes.ts';

export class Broadcast<Name extends keyof Broadcasts> {
	readonly #receive: (message: Broadcasts[Name]) => void;
	#channel: BroadcastChannel | null;

	/** `scope` separates channels of the same name in one process. */
	constructor(name: Name, receive: (message: Broadcasts[Name]) => void, scope = '') {
		this.#receive = receive;
		this.#channel = new BroadcastChannel(`quorate ${name} ${scope}`);
		this.#channel.onmessage = ({ data }) => receive(data);
		this.#channel.unref();
	}

	/** Does nothing once the channel is closed. */
	post(message: Broadcasts[Name]): void {
		this.#channel?.postMessage(message);
	}

	/** Delivers the waiting messages synchronously. */
	drain(): void {
		while (this.#channel !== null) {
			// Node accepts a BroadcastChannel here, although its type declarations do not.
			const received = receiveMessageOnPort(this.#channel as unknown as MessagePort);
			if (received === undefined) {
				return;
			}
			this.#receive(received.message);
		}
	}

	close(): void {
		this.#channel?.close();
		this.#channel = null;
	}
}
