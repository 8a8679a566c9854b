/**
 * Which messages wake the thread of their receiver. It is not the transport: the host only asks it (runtime/host.ts).
 *
 * A message that does not wake is never dropped or reordered. It is delivered with the receiver's next turn, whatever causes that
 * turn: a socket, a waking message of any sender, or at the latest the next tick. It is received before the works of that turn run.
 * A sender publishes all frames of a flush, the non-waking ones first, before it wakes any receiver. So whoever acts on a waking
 * message finds the non-waking messages of the same flush already published. A host may always deliver earlier than it must.
 */
import type { AnyMessage } from './routes.ts';

/** False only if nothing waits for the receiver to handle the message. */
export function wakesReceiver(message: AnyMessage): boolean {
	switch (message.kind) {
		default:
			return true;
	}
}
