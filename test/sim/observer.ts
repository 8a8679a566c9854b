/**
 * The interface through which checkers observe a run: messages between actors, frames between members, store commits and process starts. An observer
 * must not modify anything.
 */

import type { Slot } from '../../src/base/brand.ts';
import type { Address } from '../../src/config/settings/roles.ts';
import type { LogFields } from '../../src/protocol/interfaces/logger.ts';
import type { AnyMessage } from '../../src/protocol/routes.ts';
import type { Envelope } from '../../src/raft/message.ts';
import type { LogContents } from '../../src/storage/wal/log-store.ts';
import type { MemoryEngine } from '../support/storage/memory-engine.ts';
import type { LogDisk } from './log-disk.ts';
import type { StoreDisk } from './store-disk.ts';

/** The member and process in which an event was observed. */
export interface ObservedMember {
	readonly slot: Slot;
	/** Identifies the process. Unique across all members. */
	readonly epoch: number;
	readonly log: LogDisk;
	readonly store: StoreDisk;
}

/** Extend NoopObserver to implement only some of the methods. */
export interface Observer {
	/** Called when a starting process has opened its log, with the recovered contents. */
	onLogOpened(member: ObservedMember, found: LogContents): void;
	/** Called for each line that a member logs. */
	onLogLine(member: ObservedMember, fields: LogFields): void;
	/** Called for each message between actors, when the round that sent it is released. */
	onMessage(member: ObservedMember, from: Address, to: string, message: AnyMessage): void;
	/** Called when a frame is sent to another member. */
	onSend(member: ObservedMember, envelope: Envelope): void;
	/** Called when the store has committed a transaction. */
	onCommit(member: ObservedMember, engine: MemoryEngine): void;
}

export class NoopObserver implements Observer {
	onLogOpened(_member: ObservedMember, _found: LogContents): void {}
	onLogLine(_member: ObservedMember, _fields: LogFields): void {}
	onMessage(_member: ObservedMember, _from: Address, _to: string, _message: AnyMessage): void {}
	onSend(_member: ObservedMember, _envelope: Envelope): void {}
	onCommit(_member: ObservedMember, _engine: MemoryEngine): void {}
}
