/** The interface through which a simulated process reaches its member's disks, clock and network, and reports events to the world. */

import type { Address } from '../../src/config/settings/roles.ts';
import type { LogFields, LogLevel } from '../../src/protocol/interfaces/logger.ts';
import type { AnyMessage } from '../../src/protocol/routes.ts';
import type { LogContents } from '../../src/storage/wal/log-store.ts';
import type { MemoryEngine } from '../support/storage/memory-engine.ts';
import type { Identity } from './bootstrap.ts';
import type { Dice } from './dice.ts';
import type { Host } from './links.ts';
import type { LogDisk } from './log-disk.ts';
import type { Logins } from './logins.ts';
import type { Network } from './network.ts';
import type { Plan } from './plan.ts';
import type { StoreDisk } from './store-disk.ts';
import type { Timeline } from './timeline.ts';

export interface MemberContext extends Identity, Host {
	readonly urls: readonly string[];
	readonly plan: Plan;
	readonly dice: Dice;
	readonly timeline: Timeline;
	readonly network: Network;
	readonly logins: Logins;
	readonly log: LogDisk;
	readonly store: StoreDisk;
	/** Duration of a store commit on this member, or 0 if it is negligible. */
	readonly commitMicroseconds: number;
	/** Drift of this member's clock, which may be positive or negative. */
	readonly driftPercent: number;
	saveAbstention(isAbstaining: boolean): void;
	logged(level: LogLevel, message: string, fields: LogFields): void;
	failed(error: unknown, where: string): void;
	onMessage(from: Address, to: string, message: AnyMessage): void;
	hashFrame(frame: Uint8Array): void;
	openedLog(found: LogContents): void;
	committed(engine: MemoryEngine): void;
	saving(image: MemoryEngine): MemoryEngine;
}
