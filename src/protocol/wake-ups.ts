/**
 * Which messages wake the thread of their receiver. It is not the transport: the host only asks it (runtime/host.ts).
 *
 * A message that does not wake is never dropped, and keeps its order among those of its sender. It is delivered with the receiver's next
 * turn, whatever causes that: a work, a waking message of any sender, or at the latest the next tick. It is received first in that turn.
 * A receiver that waits for such a message says so by `awaitsProgress` (actors/actor.ts), and is then woken by it.
 *
 * A sender publishes all frames of a flush, the non-waking ones first, before it wakes any receiver. So an actor that reacts to a waking
 * message finds the non-waking messages of the same flush already published. A host may always deliver earlier than it must.
 */
import type { AnyMessage } from './routes.ts';

/** False only for a report of progress, which the receiver needs at once only while it awaits progress. */
export function wakesReceiver(message: AnyMessage): boolean {
	switch (message.kind) {
		case 'settled':
			return message.requestIds.length > 0 || message.isUrgent;
		case 'persisted':
			return false;
		case 'applied':
			return message.membership !== null;
		default:
			return true;
	}
}
