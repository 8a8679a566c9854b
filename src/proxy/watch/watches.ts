/**
 * Serves watches on the proxy. It reuses the watch actor and watch streams that members run (actors/), but feeds them from the cluster instead of a
 * store. Event delivery, slow-client handling and responses are therefore the same as on a member.
 */

import { WorkerWatches } from '../../actors/api/watches.ts';
import { WatchActor } from '../../actors/watch/watch-actor.ts';
import { must } from '../../base/assert.ts';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import type { EngineReader } from '../../base/engine.ts';
import { CODES } from '../../base/error-codes.ts';
import { WATCH_STREAMS_MAX, WATCH_UNACKED_BYTES_MAX } from '../../base/limits.ts';
import type { Metric } from '../../base/metric.ts';
import { makeHeaderIds } from '../../protocol/etcdpb/response-header.ts';
import type { Watches, WatchListener, WatchRequest, WatchStream } from '../../protocol/interfaces/watches.ts';
import type { Routes } from '../../protocol/routes.ts';
import type { Checked } from './checks.ts';
import { ProxyHistory } from './history.ts';
import type { LinkOptions } from './link.ts';
import { Links } from './links.ts';
import { ProgressPacer } from './pacer.ts';

export interface ProxyWatchesOptions extends LinkOptions {
	/** Called when an upstream stream has ended and is being reopened. */
	broken(error: unknown): void;
	/** Called when the cluster was restored to this revision, after all watchers have been canceled. */
	restored?(revision: number): void;
	/** Default: 1,000. */
	readonly tickMilliseconds?: number;
}

const TICK_MILLISECONDS = 1_000;
/** Progress notification interval: the members' default of ten minutes. If the members use a shorter interval, pacer.ts matches it. */
const PROGRESS_TICKS = 600;
/** How often idle upstream watchers are advanced to the cluster's revision, so that they do not resume from a compacted revision. */
const UPKEEP_TICKS = 10;
const FRAGMENT_BYTES = 1.5 * 2 ** 20;
const SLICE_RECORDS = 1_000;
/** The lowest possible key, which etcd substitutes for an empty one. */
export const FIRST_KEY = Uint8Array.of(0);

export class ProxyWatches implements Watches {
	readonly #actor: WatchActor;
	readonly #streams: WorkerWatches;
	readonly links: Links;
	readonly #pacer: ProgressPacer;
	/** True while a progress notification for clients is waiting for the upstream streams to report their revision. */
	#isProgressDue = false;
	#history: ProxyHistory | null = null;
	#mailbox: Routes['api']['watch'][] = [];
	#isScheduled = false;
	#revision = 0;
	/** The highest revision in any response from the cluster since its last restore. */
	#newest = 0;
	#restores = 0;
	readonly #options: ProxyWatchesOptions;
	#ticks = 0;
	readonly #timer: NodeJS.Timeout;
	/** The tokens of the streams that have one, keyed by stream number. */
	readonly #tokens = new Map<number, string>();
	/** The token of the stream that is currently creating a watcher. */
	#creatingToken = '';

	constructor(options: ProxyWatchesOptions) {
		this.#options = options;
		this.links = new Links(options, {
			response: (link, source, response) => {
				this.#newest = Math.max(this.#newest, response.revision);
				this.history.onResponse(link, source, response);
				this.#schedule();
			},
			refused: (sources, reason) => {
				this.history.onPermissionLost(sources, reason);
				this.#schedule();
			},
			broken: (error) => {
				this.history.dropBuffers();
				options.broken(error);
			},
			newest: () => this.#newest,
			restored: (revision) => this.#restored(revision),
		});
		this.#pacer = new ProgressPacer(options.channel, () => {
			// The last progress request got no response. Notify clients anyway: etcd ignores the request while any watcher starts at a future revision.
			if (this.#isProgressDue) {
				this.#iterate();
				this.#notifyProgress();
			}
			this.#isProgressDue = true;
			this.links.requestProgress();
			this.#schedule();
		});
		const outbox = { post: (_: 'api', message: Routes['watch']['api']): void => this.#streams.receive(message) };
		this.#actor = new WatchActor(
			{
				ids: makeHeaderIds(0n, 0n),
				apiWorkers: 1,
				generation: 0,
				progressTicks: PROGRESS_TICKS,
				fragmentBytes: FRAGMENT_BYTES,
				sliceRecords: SLICE_RECORDS,
				unackedBytesMax: WATCH_UNACKED_BYTES_MAX,
			},
			{
				outbox,
				readers: { openGeneration: () => must<EngineReader>(null, 'a proxy has no store') },
				executor: { run: (work) => void setImmediate(() => this.#iterate(work)) },
				clock: () => performance.now() / MILLISECONDS_PER_SECOND,
				notifyStore: null,
				pins: null,
				batchTimer: null,
				history: (parts) => {
					this.#history = new ProxyHistory(parts, {
						links: this.links,
						newest: () => Math.max(this.#newest, this.#revision),
						tokenOf: ({ stream }) => this.#tokens.get(stream.number) ?? '',
						refuse: ({ stream }) => this.#streams.end(stream.number, CODES.invalid_auth_token.code),
					});
					return this.#history;
				},
			},
		);
		this.#streams = new WorkerWatches(0, {
			post: (message) => this.#post(message),
			revision: () => this.#revision,
			wake: () => this.#schedule(),
			streamsMax: WATCH_STREAMS_MAX,
		});
		this.#actor.start();
		this.#timer = setInterval(() => this.#tick(), options.tickMilliseconds ?? TICK_MILLISECONDS);
	}

	open(listener: WatchListener): WatchStream | number {
		return this.#streams.open(listener);
	}

	/** `checked` is the result of the permission and revision check (checks.ts) for this request. */
	create(stream: WatchStream, request: WatchRequest, checked: Checked, caller: { readonly token: string }): void {
		if (this.#revision === 0) {
			this.history.identify(checked.ids, checked.term);
		}
		this.#revision = Math.max(this.#revision, checked.revision);
		this.#creatingToken = caller.token;
		stream.create(request);
		this.#creatingToken = '';
		if (request.progressNotify) {
			this.#pacer.start(caller.token, this.#options.keyspace.key(request.key.length === 0 ? FIRST_KEY : request.key));
		}
	}

	/**
	 * Must be called before a linearizable read. The caller passes the response's revision to the returned function, which treats a decrease as a
	 * restore from a backup. This detects a restore even if no upstream Watch stream was open.
	 */
	expectRevision(): (revision: number) => void {
		const [known, restores] = [this.#newest, this.#restores];
		return (revision) => {
			if (revision < known && restores === this.#restores) {
				this.#restored(revision);
			}
			this.#newest = Math.max(this.#newest, revision);
		};
	}

	get isConnected(): boolean {
		return this.links.isConnected;
	}

	metrics(): readonly Metric[] {
		return this.#actor.metrics();
	}

	close(): void {
		clearInterval(this.#timer);
		this.#pacer.stop();
		this.#streams.endAll(CODES.stopped.code);
		this.#actor.close();
	}

	get history(): ProxyHistory {
		return must(this.#history, 'the history was used before the watch actor created it');
	}

	#restored(revision: number): void {
		// First process queued create requests, so that their watchers, which predate the restore, are canceled too.
		this.#iterate();
		this.history.abandon(revision);
		this.#revision = 0;
		this.#newest = revision;
		this.#restores += 1;
		this.#options.restored?.(revision);
		this.#schedule();
	}

	#post(message: Routes['api']['watch']): void {
		if (message.kind === 'watch_create' && this.#creatingToken !== '') {
			this.#tokens.set(message.stream, this.#creatingToken);
		} else if (message.kind === 'watch_progress') {
			this.links.requestProgress();
		}
		this.#mailbox.push(message);
		this.#schedule();
	}

	#schedule(): void {
		if (!this.#isScheduled) {
			this.#isScheduled = true;
			queueMicrotask(() => {
				this.#isScheduled = false;
				this.#iterate();
			});
		}
	}

	#iterate(work?: () => void): void {
		work?.();
		this.#streams.flush();
		const messages = this.#mailbox;
		this.#mailbox = [];
		for (const message of messages) {
			this.#actor.receive(message);
			if (message.kind === 'watch_close') {
				this.#tokens.delete(message.stream);
			}
		}
		if (this.#isProgressDue && !this.links.isProgressPending) {
			this.#notifyProgress();
		}
		this.#actor.endIteration();
	}

	#notifyProgress(): void {
		this.#isProgressDue = false;
		if (!this.#actor.notifyProgress()) {
			this.#pacer.stop();
		}
	}

	#tick(): void {
		this.#ticks += 1;
		if (this.#ticks % UPKEEP_TICKS === 0) {
			this.history.upkeep();
		} else if (this.links.isProgressPending) {
			this.links.resendProgressRequests();
		} else if (this.#actor.hasProgressRequests) {
			// Events have overtaken the last upstream progress, so the idle sources must be advanced again.
			this.links.requestProgress();
		}
		this.#actor.tick();
		this.#schedule();
	}
}
