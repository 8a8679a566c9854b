/**
 * A response whose every write is an HTTP chunk of its own. Some clients, such as etcd3gw, parse each chunk of a stream as one message.
 *
 * From version 24.24 on, Node merges the writes of one tick into one chunk, unless the socket is already corked. Corking the socket for that tick
 * still sends all of them with one system call.
 */
import { ServerResponse } from 'node:http';

export class UnmergedResponse extends ServerResponse {
	override write(...args: unknown[]): boolean {
		const { socket } = this;
		if (socket !== null && socket.writableCorked === 0) {
			socket.cork();
			process.nextTick(() => socket.uncork());
		}
		return Reflect.apply(super.write, this, args);
	}
}
