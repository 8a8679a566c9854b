/**
 * Manages scheduled backups on one member. It makes a backup when the leader requests one, and runs the schedule while this member is the leader.
 * Members send each other requests as numbers from ORDERS. A member ignores numbers that it does not know, and the leader tries another
 * member.
 */

import { parseObject } from '../../../base/json.ts';
import { counter, gauge, type Metric } from '../../../base/metric.ts';
import type { BackupSettings } from '../../../config/settings/backups.ts';
import type { BackupLogState, BackupRequest, BackupState } from '../../../protocol/interfaces/dashboard-state.ts';
import { Broadcast } from '../../../runtime/threads/broadcast.ts';
import { heldPath } from '../../../storage/fs/held-directories.ts';
import { VERIFY_FOLDER } from '../../../storage/store/work-folders.ts';
import { SYSTEM_CLOCKS } from '../clock.ts';
import { FORCED_MARKER, readRestoreMarker } from '../restores/marker.ts';
import { drawStoreId, StoreIds } from '../restores/store-ids.ts';
import { type JobResults, type Outcome, runWork, type SentBackup, sendWork } from '../run.ts';
import type { MakeJob } from '../work/make.ts';
import { LeaderMonitor } from './follower.ts';
import { BackupSchedule, type Order, type ScheduledMember, type SchedulePorts, type ScheduleState } from './leader.ts';
import { assessLogArchive } from './log-health.ts';
import { BackupMaker, type MakerReport } from './maker.ts';

/** The first three return a MakerReport. The others return the leader's BackupState; `want` is `backup now`. Never reuse a number. */
const ORDERS = { report: 0, make: 1, make_and_restore: 2, overview: 3, want: 4, want_new_history: 5 } as const;
const TICK_MILLISECONDS_MAX = 1_000;
/** The tick interval is at most this fraction of the backup interval. This matters in tests, which use very short backup intervals. */
const TICK_SHARE = 0.1;

export interface BackupManagerOptions {
	readonly settings: BackupSettings;
	readonly selfId: string;
	readonly clusterId: string;
	readonly dataDirectory: string;
}

export interface BackupManagerPorts extends Pick<SchedulePorts, 'leads' | 'isMigrated' | 'members' | 'logger'> {
	/** The leader's ID in hex, or empty if there is none. */
	readonly leader: () => string;
	/** Sends a request (a number from ORDERS) to a member. Resolves with null if the member does not respond. */
	readonly queryMember: (id: string, order: number) => Promise<string | null>;
	readonly isCurrent: () => Promise<boolean>;
	/** The revision of the local store. */
	readonly revision: () => number;
	readonly v2Index: () => number;
	/** Returns the store's path and size. A backup process that opens this path sees data at least as recent as this thread sees. */
	readonly store: () => Pick<MakeJob, 'store' | 'usedBytes'>;
}

export class BackupManager {
	readonly #options: BackupManagerOptions;
	readonly #ports: BackupManagerPorts;
	readonly #maker: BackupMaker;
	readonly #schedule: BackupSchedule;
	readonly #monitor: LeaderMonitor;
	readonly #storeIds: StoreIds;
	readonly #timer: NodeJS.Timeout;
	readonly #logStatus: Broadcast<'log_archive'>;
	/** Fields that this member adds to its MakerReport. */
	#reportExtras: Pick<MakerReport, 'marker' | 'forced' | 'log'>;
	/** True once close() has been called. From then on, pending work must not access the store. */
	#isClosed = false;

	constructor(options: BackupManagerOptions, ports: BackupManagerPorts) {
		this.#options = options;
		this.#ports = ports;
		const { settings, selfId, clusterId, dataDirectory } = options;
		const { isCurrent, logger } = ports;
		const leads = (): boolean => !this.#isClosed && ports.leads();
		const members = (): readonly ScheduledMember[] => (this.#isClosed ? [] : ports.members());
		const marker = readRestoreMarker(dataDirectory);
		const forced = readRestoreMarker(dataDirectory, FORCED_MARKER);
		this.#reportExtras = { ...(marker === null ? {} : { marker }), ...(forced === null ? {} : { forced }) };
		this.#storeIds = new StoreIds(dataDirectory);
		const freshId = drawStoreId();
		this.#logStatus = new Broadcast('log_archive', (log) => {
			this.#reportExtras = { ...this.#reportExtras, log };
		});
		this.#maker = new BackupMaker({
			isCurrent: async () => (await isCurrent()) && !this.#isClosed,
			monotonic: SYSTEM_CLOCKS.monotonic,
			make: (restores) =>
				runWork<'make'>({ task: 'make', settings, dataDirectory, clusterId, restores, ...ports.store() }, ({ step, bytes, totalBytes }) =>
					logger.log('info', 'still making a backup', { step, bytes, 'total-bytes': totalBytes }),
				),
		});
		this.#schedule = new BackupSchedule(settings, {
			selfId,
			leads,
			isMigrated: () => ports.isMigrated?.() === true,
			members,
			request: (id, order) => this.#order(id, order),
			findNewest: (evidence) => {
				this.#learn(evidence.isSecondCheck ? [...evidence.storeIds, freshId] : evidence.storeIds);
				return runWork<'newest'>({ task: 'newest', settings, clusterId, freshId, v2Index: ports.v2Index(), ...evidence });
			},
			revision: async () => ((await isCurrent()) && !this.#isClosed ? ports.revision() : null),
			...SYSTEM_CLOCKS,
			logger,
		});
		this.#monitor = new LeaderMonitor(settings.intervalMs, {
			leader: () => (ports.leader() === selfId ? '' : ports.leader()),
			report: (id) => this.#order(id, 'report'),
			learn: (storeIds) => this.#learn(storeIds),
			monotonic: SYSTEM_CLOCKS.monotonic,
			logger,
		});
		const tick = (): void => void Promise.all([this.#schedule.tick(), this.#monitor.tick()]);
		this.#timer = setInterval(tick, Math.min(TICK_MILLISECONDS_MAX, TICK_SHARE * settings.intervalMs)).unref();
	}

	/** Handles a request from another member. Returns an empty string for an unknown request or if there is no state to report. */
	respond(order: number): string {
		switch (order) {
			case ORDERS.report:
				return JSON.stringify(this.#report);
			case ORDERS.make:
			case ORDERS.make_and_restore:
				return JSON.stringify(this.#maker.begin(order === ORDERS.make_and_restore));
			case ORDERS.want:
			case ORDERS.want_new_history:
				this.#schedule.requestBackup({ startsHistory: order === ORDERS.want_new_history });
				return this.#overview();
			case ORDERS.overview:
				return this.#overview();
			default:
				return '';
		}
	}

	/** Null unless this member is the leader. */
	get state(): ScheduleState | null {
		return this.#schedule.state;
	}

	/** Fetches the leader's state, or null if no leader responds. */
	async fetchState(request: BackupRequest): Promise<BackupState | null> {
		const order = ORDERS[request];
		const { leads, leader, queryMember } = this.#ports;
		const json = leads() ? this.respond(order) : await queryMember(leader(), order);
		const state = parse<BackupState>(json);
		return state === null || this.#options.settings.logMs === 0 ? state : { ...state, log: await this.#fetchLogState() };
	}

	metrics(): readonly Metric[] {
		const { made, failed } = this.#maker.counts;
		const ageMs = this.#ports.leads() ? (this.state?.ageMs ?? 0) : this.#monitor.unscheduledMs;
		return [
			...(ageMs === null ? [] : [gauge('quorate_backup_age_seconds', AGE_HELP, ageMs / 1_000, 'max')]),
			gauge('quorate_backup_interval_seconds', 'Interval between backups (--backup-interval).', this.#options.settings.intervalMs / 1_000, 'max'),
			counter('quorate_backups_made_total', 'Backups that this member has made and verified.', made),
			counter('quorate_backups_failed_total', 'Backups that failed on this member.', failed),
		];
	}

	/** Does not stop a running backup. The backup's child process ends when this process exits. */
	close(): void {
		this.#isClosed = true;
		clearInterval(this.#timer);
		this.#logStatus.close();
	}

	get #report(): MakerReport {
		return { ...this.#maker.report, ...this.#reportExtras, storeIds: this.#storeIds.all };
	}

	#learn(storeIds: readonly string[]): void {
		if (!this.#isClosed) {
			this.#storeIds.add(storeIds);
		}
	}

	/** Queries all members, because any of them may be the one that archives the log. */
	async #fetchLogState(): Promise<BackupLogState> {
		const members = this.#isClosed ? [] : this.#ports.members();
		const responses = await Promise.all(members.map(async ({ id }) => [id, (await this.#order(id, 'report'))?.log] as const));
		const figures = new Map(responses.flatMap(([id, log]) => (log === undefined ? [] : [[id, log] as const])));
		return assessLogArchive(figures, { intervalMs: this.#options.settings.logMs, now: Date.now() });
	}

	#overview(): string {
		if (this.state === null && this.#ports.leads()) {
			// This member has just become the leader: do not wait for the next tick.
			void this.#schedule.tick();
		}
		const { state } = this;
		return state === null ? '' : JSON.stringify(state);
	}

	async #order(id: string, order: Order): Promise<MakerReport | null> {
		if (id === this.#options.selfId) {
			return order === 'report' ? this.#report : this.#maker.begin(order === 'make_and_restore');
		}
		return this.#isClosed ? null : parse<MakerReport>(await this.#ports.queryMember(id, ORDERS[order]));
	}
}

/** Read access to the stored backups. It is independent of the schedule, so any API worker can use it. */
export function storedBackups({ settings, dataDirectory }: Pick<BackupManagerOptions, 'settings' | 'dataDirectory'>) {
	const where = { settings };
	return {
		list: (): Promise<Outcome<JobResults['list']>> => runWork<'list'>({ task: 'list', where }),
		verify: (name: string, restores: boolean): Promise<Outcome<JobResults['verify']>> =>
			runWork<'verify'>({ task: 'verify', where, name, folder: heldPath(dataDirectory, 'spool', VERIFY_FOLDER), restores }),
		/** Streams the decrypted backup. */
		send: (name: string): SentBackup => sendWork({ task: 'send', where, name }),
	};
}

const AGE_HELP =
	'Time since the last successful backup started, or since the schedule started if there is none. Reported by the leader. If the leader has no backup options, the followers report for how long.';

/** The JSON comes from a member of this cluster, so it is not validated. */
function parse<T>(json: string | null): T | null {
	return parseObject(json ?? '') as T | null;
}
