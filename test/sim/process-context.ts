/** The interface through which threads and mailboxes reach their process. Implemented by process.ts. */

import type { Address } from '../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../src/protocol/routes.ts';
import type { Dice } from './dice.ts';
import type { Mailbox } from './mailbox.ts';
import type { Timeline } from './timeline.ts';

export interface ProcessContext {
	readonly timeline: Timeline;
	readonly dice: Dice;
	readonly isUp: boolean;
	readonly pausedUntil: number;
	mailboxAt(key: string): Mailbox;
	/** Called when an actor or a checker throws, which ends the process. */
	failed(error: unknown, where: string): void;
	/** Called for each message between actors, when the round that sent it is released. */
	onMessage(from: Address, to: string, message: AnyMessage): void;
	/** Adds a frame between threads to the run's digest. */
	hashFrame(frame: Uint8Array): void;
}
