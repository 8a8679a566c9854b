/** What connects two actors on two threads. It is plain memory and a port, so it can be posted to a thread. */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { ringMemory } from './frame-ring.ts';

/** One actor's end of a channel: a ring for each direction, a port for what does not fit them, and the doorbells of both threads. */
export interface Channel {
	readonly port: MessagePort;
	readonly incoming: SharedArrayBuffer;
	readonly outgoing: SharedArrayBuffer;
	readonly localDoorbell: SharedArrayBuffer;
	readonly remoteDoorbell: SharedArrayBuffer;
}

/** Both ends, in the order of the doorbells of their threads. */
export function openChannel([first, second]: readonly [SharedArrayBuffer, SharedArrayBuffer]): [Channel, Channel] {
	const { port1, port2 } = new MessageChannel();
	const [there, back] = [ringMemory(), ringMemory()];
	return [
		{ port: port1, incoming: back, outgoing: there, localDoorbell: first, remoteDoorbell: second },
		{ port: port2, incoming: there, outgoing: back, localDoorbell: second, remoteDoorbell: first },
	];
}
