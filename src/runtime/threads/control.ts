/** The control protocol between the main thread and an actor thread. It manages the actors' lifecycle. Messages between actors do not use it. */
import type { MessagePort } from 'node:worker_threads';
import type { FatalReason } from '../../base/exit-codes.ts';
import type { MetricsScope } from '../../base/shown-metrics.ts';
import type { Config } from '../../config/config.ts';
import type { OffloadJob, OffloadResult } from '../../protocol/offload-jobs.ts';
import type { Channel } from './channel.ts';
import type { Address } from './host.ts';
import type { Load } from './load-meter.ts';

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

/** Information that an actor discovers when it opens, for use by the actors that open after it. */
export interface Facts {
	/** From the log actor. A new store may be created only if the log is empty. */
	readonly isLogEmpty: boolean;
	/** From the store actor: the number of the directory that holds the current store. */
	readonly generation: number;
	/** From the main thread: a random key that all API workers use to hash the passwords in their shared cache. */
	readonly passwordKey: string;
}

/** The task that a thread starts with: plain data and message ports. */
export interface ThreadTask {
	readonly config: Config;
	readonly self: Self;
	readonly actors: readonly Address[];
	readonly control: MessagePort;
	/** If the actors run on the main thread, this is called instead of sending the `failed` reply, so that no callback runs after the failure. */
	readonly failed?: (failure: Failure) => void;
	/** One channel for each pair of a local actor and a remote actor that exchange messages. */
	readonly ports: readonly (Channel & { readonly local: Address; readonly remote: Address })[];
}

export type ControlRequest =
	| { readonly kind: 'open'; readonly address: Address; readonly facts: Facts }
	/** Starts listening for clients. */
	| { readonly kind: 'accept'; readonly address: Address }
	| { readonly kind: 'stop_accepting'; readonly address: Address }
	/** Completes once the pod of a StatefulSet may stop (services/statefulset/departure.ts). */
	| { readonly kind: 'leave'; readonly address: Address; readonly isAccepting: boolean }
	| { readonly kind: 'drain'; readonly address: Address }
	| { readonly kind: 'close'; readonly address: Address }
	| { readonly kind: 'measure' }
	/** The `done` reply carries the metrics of all actors on the thread. */
	| { readonly kind: 'collect_metrics'; readonly scope: MetricsScope }
	/** The result of a thread's `offload` or `scrape` request. The main thread ignores the `done` reply. */
	| { readonly kind: 'result'; readonly requestId: number; readonly result: OffloadResult | string }
	| { readonly kind: 'end' };

export interface NumberedRequest {
	readonly id: number;
	readonly request: ControlRequest;
}

export interface Failure {
	readonly reason: FatalReason;
	readonly message: string;
	readonly stack: string;
}

export type ControlReply =
	| {
			readonly kind: 'done';
			readonly id: number;
			readonly facts: Partial<Facts> | null;
			readonly load: Load | null;
			/** A list of Metric (base/metric.ts) as JSON. A single string is the cheapest form for the thread to send. */
			readonly metrics: string | null;
	  }
	/** A fatal error: the process must exit. */
	| { readonly kind: 'failed'; readonly failure: Failure }
	/** An API worker is serving: the member has published its attributes to the cluster and has seen a leader. */
	| { readonly kind: 'serving'; readonly workerId: number }
	/** Requests a job on the offload pool. The response is a `result` with this ID. */
	| { readonly kind: 'offload'; readonly id: number; readonly job: OffloadJob }
	/** Requests the metrics page of the whole member. The response is a `result` with this ID. */
	| { readonly kind: 'scrape'; readonly id: number; readonly scope: MetricsScope };
