/** What the main thread passes to an actor thread when it starts that thread. */

import type { MessagePort } from 'node:worker_threads';
import type { Config } from '../../config/config.ts';
import type { Address } from '../../config/settings/roles.ts';
import type { Failure } from '../../protocol/control-messages.ts';
import type { HeldDirectory } from '../../storage/fs/held-directories.ts';
import type { Channel } from './channel.ts';

/** The identity of this member in this run, shared by all of its actors. */
export interface Self {
	/** 64-bit IDs in hex. */
	readonly memberId: string;
	readonly clusterId: string;
	/** 48 random bits that identify this run of the process. */
	readonly boot: number;
	/** Random seed for the election jitter and the reconnect backoff. */
	readonly seed: number;
	/** The small number that identifies this member in the Raft core. */
	readonly slot: number;
	/** Identifies the state from which the cluster was restored (members/restored-state.ts). */
	readonly restoredState?: string | undefined;
	/** The bootstrap command if both the log and the store are empty, otherwise null. */
	readonly bootstrap: Uint8Array | null;
}

/** The task that a thread starts with: plain data and message ports. */
export interface ThreadTask {
	readonly config: Config;
	readonly self: Self;
	readonly directories: readonly HeldDirectory[];
	readonly actors: readonly Address[];
	readonly control: MessagePort;
	/** If the actors run on the main thread, this is called instead of sending the `failed` reply, so that no callback runs after the failure. */
	readonly failed?: (failure: Failure) => void;
	/** One channel for each pair of a local actor and a remote actor that exchange messages. */
	readonly ports: readonly (Channel & { readonly local: Address; readonly remote: Address })[];
}
