/**
 * Runs one HTTP/1.1 request per connection at a time, although node:http emits all pipelined requests at once. Large responses are spread over time
 * slices, like those of gRPC.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { HTTP1_PIPELINED_MAX } from '../../../base/limits.ts';
import { fairQueue } from '../../../runtime/scheduling/fair-queue.ts';
import { ResponseScheduler } from '../../fairness/response-scheduler.ts';

interface Exchange {
	readonly request: IncomingMessage;
	readonly response: ServerResponse;
}

export interface Http1SchedulerPorts {
	/** Called when a connection is closed for pipelining too many requests. */
	blame(socket: Socket): void;
}

/** The requests of one connection. The first is in progress or deferred, and the others wait for it. */
type Queue = Exchange[];

export class Http1Scheduler {
	readonly #handle: (request: IncomingMessage, response: ServerResponse) => void;
	readonly #ports: Http1SchedulerPorts;
	readonly #queues = new WeakMap<Socket, Queue>();
	readonly #responses = new ResponseScheduler(fairQueue);

	constructor(handle: (request: IncomingMessage, response: ServerResponse) => void, ports: Http1SchedulerPorts) {
		this.#handle = handle;
		this.#ports = ports;
	}

	add(request: IncomingMessage, response: ServerResponse): void {
		const exchange = { request, response };
		const { socket } = request;
		if (socket.destroyed) {
			return;
		}
		const queue = this.#queues.get(socket) ?? [];
		this.#queues.set(socket, queue);
		if (queue.length >= HTTP1_PIPELINED_MAX) {
			this.#ports.blame(socket);
			socket.destroy();
			return;
		}
		queue.push(exchange);
		response.once('close', () => this.#next(socket, queue, exchange));
		if (queue.length === 1) {
			this.#begin(exchange);
		}
	}

	/** True while the connection has a response in progress. */
	isBusy(socket: Socket): boolean {
		return (this.#queues.get(socket)?.length ?? 0) > 0;
	}

	/** Called when a response has been sent or its connection has closed. */
	#next(socket: Socket, queue: Queue, ended: Exchange): void {
		const isFirst = queue[0] === ended;
		queue.splice(queue.indexOf(ended), 1);
		const [first] = queue;
		if (isFirst && first !== undefined && !socket.destroyed) {
			this.#begin(first);
		}
	}

	#begin({ request, response }: Exchange): void {
		const { socket } = request;
		this.#responses.run({ connection: socket, isOver: false, isBackedUp: false, fail: () => socket.destroy() }, () => {
			const before = socket.bytesWritten;
			if (!socket.destroyed) {
				this.#handle(request, response);
			}
			return socket.bytesWritten - before;
		});
	}
}
