/** What an actor is: it receives one message at a time, synchronously, and flushes what it has to say once a turn. */
import type { Inbox, Role, Routes, Target } from '../protocol/routes.ts';

export interface Outbox<From extends Role> {
	/**
	 * Queues a message; it leaves in the flush of this turn. Order per (sender, receiver) is kept and nothing is dropped.
	 * lane picks one of several actors of the role; 0 where there is one.
	 */
	post<To extends Target<From>>(to: To, message: Routes[From][To], lane?: number): void;
}

/** What an actor has nothing to do at it leaves out. */
export interface Actor<R extends Role> {
	/** Once, before anything is received: says its first words. */
	start?(): void;
	/** One message. */
	receive(message: Inbox<R>): void;
	/** A tick has passed, which is the heartbeat interval but where a cluster tunes its times; behind all data that was already there. */
	tick?(): void;
	/** Once in each turn that had a message, work or tick for it, when the mailbox is empty or the turn's budget is spent. */
	flush(): void;
	/** Asked after each turn. While it is true, messages that do not wake their receiver (protocol/wake-ups.ts) wake this one. */
	awaitsProgress?(): boolean;
	/** Take on nothing new and finish what is begun (the leader hands over, a lane answers its requests). */
	drain?(): void;
	/** Asked after each turn while draining. */
	isDrained?(): boolean;
}
