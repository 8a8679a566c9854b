/** The messages between the main thread and an actor thread. They manage the actors' lifecycle. */

import type { FatalReason } from '../base/exit-codes.ts';
import type { MetricsScope } from '../base/shown-metrics.ts';
import type { Address } from '../config/settings/roles.ts';
import type { OffloadJob, OffloadResult } from './offload-jobs.ts';

/** Information that an actor discovers when it opens, for use by the actors that open after it. */
export interface Facts {
	/** From the log actor. A new store may be created only if the log is empty. */
	readonly isLogEmpty: boolean;
	/** From the store actor: the number of the directory that holds the current store. */
	readonly generation: number;
	/** From the store actor: the index of the last entry that the store had applied when it opened. */
	readonly applied: number;
	/** From the main thread: a random key that all API workers use to hash the passwords in their shared cache. */
	readonly passwordKey: string;
}

/** The load since the last call to `takeLoad`. The field names appear in log lines. In them, "turn" means an iteration. */
export interface Load {
	/** The utilization of the thread, from 0 to 1. */
	readonly saturation: number;
	readonly turns: number;
	readonly messages: number;
	readonly messagesPerTurnMax: number;
	readonly turnMillisecondsMax: number;
}

export type LifecycleStep =
	| { readonly kind: 'open'; readonly facts: Facts }
	/** Starts listening for clients. */
	| { readonly kind: 'accept' }
	| { readonly kind: 'stop_accepting' }
	/** Completes once the pod of a StatefulSet may stop (services/statefulset/departure.ts). */
	| { readonly kind: 'leave' }
	/** Completes once the unary calls that clients sent before they learned of the shutdown have their responses. */
	| { readonly kind: 'finish_calls' }
	| { readonly kind: 'drain' }
	| { readonly kind: 'close' };

export type ControlRequest =
	| (LifecycleStep & { readonly address: Address })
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

export interface Done {
	readonly kind: 'done';
	readonly id: number;
	readonly facts: Partial<Facts> | null;
	readonly load: Load | null;
	/** A list of Metric (base/metric.ts) as JSON. A single string is the cheapest form for the thread to send. */
	readonly metrics: string | null;
}

export type ControlReply =
	| Done
	/** A fatal error: the process must exit. */
	| { readonly kind: 'failed'; readonly failure: Failure }
	/** An API worker is serving: the member has published its attributes to the cluster and has seen a leader. */
	| { readonly kind: 'serving'; readonly workerId: number }
	/** Requests a job on the offload pool. The response is a `result` with this ID. */
	| { readonly kind: 'offload'; readonly id: number; readonly job: OffloadJob }
	/** Requests the metrics page of the whole member. The response is a `result` with this ID. */
	| { readonly kind: 'scrape'; readonly id: number; readonly scope: MetricsScope };
