/**
 * The backup schedule, which runs on the leader. When a backup is due, the leader orders one follower to make it. This keeps the load off the leader
 * and avoids duplicate backups. The leader makes the backup itself only if no follower can. A new leader first queries the backup target and the
 * other members to find the latest backup and any backup in progress.
 */
import type { BackupSettings } from '../../../config/settings/backups.ts';
import type { BackupProblem, BackupState } from '../../../protocol/interfaces/dashboard-state.ts';
import type { Logger } from '../../../protocol/interfaces/logger.ts';
import type { RestoreMarker } from '../restores/marker.ts';
import type { ListedBackup, Outcome } from '../run.ts';
import type { MadeBackup } from '../work/make.ts';
import type { MakerReport } from './maker.ts';

export interface ScheduledMember {
	readonly id: string;
	readonly learner: boolean;
}

/** A request to a member's BackupMaker. */
export type Order = 'report' | 'make' | 'make_and_restore';

export interface SchedulePorts {
	readonly selfId: string;
	readonly leads: () => boolean;
	readonly members: () => readonly ScheduledMember[];
	/** `id` may be this member's own ID. Resolves with null if the member does not respond, runs too old a version, or has no backup settings. */
	readonly request: (id: string, order: Order) => Promise<MakerReport | null>;
	/** Finds the newest backup since the last restore. First records at the target the restore that `marker` describes, if that is still needed. */
	readonly findNewest: (marker: RestoreMarker | null) => Promise<Outcome<ListedBackup | null>>;
	/** The cluster's current revision, or null if it cannot be determined now. */
	readonly revision: () => Promise<number | null>;
	/** True if the data came from a migration from etcd. Defaults to false. */
	readonly isMigrated?: () => boolean;
	/** Unix milliseconds. */
	readonly now: () => number;
	readonly logger: Logger;
}

interface PendingBackup {
	readonly member: string;
	readonly attempt: number;
	readonly at: number;
	/** When the member stopped responding, or null while it responds. */
	readonly silentSince: number | null;
}

/** Backoff after a failure: a tenth of the interval, within these bounds. The retry goes to another member if possible. */
const PAUSE = { share: 0.1, least: 5_000, most: 60_000 } as const;
/** A backup counts as failed if its member does not respond for this long. The timeout is generous because the member may be busy. */
const SILENT_MILLISECONDS = 5_000;
/** An error is logged after this many intervals without a successful backup. */
const OVERDUE_INTERVALS = 2;

export class BackupSchedule {
	readonly #settings: BackupSettings;
	readonly #ports: SchedulePorts;
	/** When this member became the leader, or null if it is not the leader. */
	#since: number | null = null;
	#newest: BackupState['newest'] = null;
	#restoredAt = 0;
	#problem: BackupProblem | null = null;
	#ordered: PendingBackup | null = null;
	/** The ID of the member that has been sent an order but has not acknowledged it, or empty. That member may already be making the backup. */
	#ordering = '';
	/** Earliest time of the next attempt. */
	#pausedUntil = 0;
	#isRequested = false;
	#overdueLoggedAt = 0;
	#isBusy = false;
	/** A restore that may not be recorded at the target yet. Record it before the next backup, or that backup would appear to predate it. */
	#unrecorded: RestoreMarker | null = null;

	constructor(settings: BackupSettings, ports: SchedulePorts) {
		this.#settings = settings;
		this.#ports = ports;
	}

	/** Null unless this member is the leader. */
	get state(): BackupState | null {
		if (this.#since === null) {
			return null;
		}
		const { target: place, intervalMs } = this.#settings;
		const ageFrom = this.#newest?.at ?? this.#since;
		return {
			place,
			intervalMs,
			newest: this.#newest,
			ageFrom,
			isOverdue: this.#ports.now() - ageFrom > OVERDUE_INTERVALS * intervalMs,
			restoredAt: this.#restoredAt,
			making: this.#ordered?.member ?? this.#ordering,
			problem: this.#problem,
		};
	}

	/** Requests a backup as soon as possible, regardless of the schedule. */
	requestBackup(): void {
		this.#isRequested = true;
	}

	/** Called about once per second. Skipped while the previous tick is still running. */
	async tick(): Promise<void> {
		if (this.#isBusy) {
			return;
		}
		this.#isBusy = true;
		try {
			await this.#step();
		} finally {
			this.#isBusy = false;
		}
	}

	async #step(): Promise<void> {
		const { leads, now } = this.#ports;
		if (!leads()) {
			this.#reset();
			return;
		}
		if (this.#since === null) {
			this.#since = now();
			await this.#recoverState();
		} else if (this.#ordered !== null) {
			await this.#pollMaker(this.#ordered);
		} else if (this.#isRequested || this.#isDue()) {
			await this.#order();
		}
		this.#maybeLogOverdue();
	}

	#reset(): void {
		this.#since = null;
		this.#newest = null;
		this.#restoredAt = 0;
		this.#problem = null;
		this.#ordered = null;
		this.#pausedUntil = 0;
		this.#isRequested = false;
	}

	#isDue(): boolean {
		const now = this.#ports.now();
		return now >= this.#pausedUntil && (this.#newest === null || now >= this.#newest.at + this.#settings.intervalMs);
	}

	async #recoverState(): Promise<void> {
		const { selfId, now } = this.#ports;
		const reports = await this.#reports();
		const seen = [...reports.values()];
		// Use the marker of the earliest import, because some members may have been imported after the restored cluster started.
		this.#unrecorded = seen.flatMap(({ marker }) => marker ?? []).toSorted((a, b) => a.importedAt - b.importedAt)[0] ?? null;
		const found = await this.#findNewest();
		const known: BackupState['newest'][] = [found.ok ? found.value : null, ...seen.map(({ good }) => good)];
		// Cap backup times at the current time, so that a member whose clock is ahead cannot delay the next backup.
		const dated = known.flatMap((backup) => (backup === null ? [] : [{ ...pick(backup), at: Math.min(backup.at, now()) }]));
		this.#newest = dated.toSorted((a, b) => b.at - a.at)[0] ?? null;
		// A backup of the empty cluster predates the migration, and must not delay the first backup of the data.
		if (this.#newest?.revision === 1 && this.#ports.isMigrated?.() === true) {
			this.#newest = null;
		}
		this.#restoredAt = Math.max(0, ...seen.map(({ restoredAt }) => restoredAt));
		const [maker, report] = [...reports].find(([, { isMaking }]) => isMaking) ?? [];
		if (maker !== undefined && report !== undefined) {
			this.#ordered = { member: maker, attempt: report.attempt, at: now(), silentSince: null };
		}
		if (!found.ok) {
			this.#fail(selfId, found);
		}
	}

	async #findNewest(): Promise<Outcome<ListedBackup | null>> {
		const { findNewest, revision, now } = this.#ports;
		let found = await findNewest(this.#unrecorded);
		const current = found.ok && found.value !== null ? await revision() : null;
		// A backup ahead of the current revision implies a restore without `quorate import`. An empty store counts as data loss, not as a restore.
		if (found.ok && found.value !== null && current !== null && current > 1 && current < found.value.revision) {
			this.#unrecorded = { importedAt: now(), revision: current, stateAt: null };
			found = await findNewest(this.#unrecorded);
		}
		this.#unrecorded = found.ok ? null : this.#unrecorded;
		return found;
	}

	/** Returns the reports of the members that respond. */
	async #reports(): Promise<ReadonlyMap<string, MakerReport>> {
		const { members, request } = this.#ports;
		const responses = await Promise.all(members().map(async ({ id }) => [id, await request(id, 'report')] as const));
		return new Map(responses.flatMap(([id, report]) => (report === null ? [] : [[id, report] as const])));
	}

	async #order(): Promise<void> {
		const { selfId, members, request, now } = this.#ports;
		const found = this.#unrecorded === null ? null : await this.#findNewest();
		if (found?.ok === false) {
			this.#isRequested = false;
			this.#fail(selfId, found);
			return;
		}
		const reports = await this.#reports();
		const able = members().filter(({ id }) => reports.has(id));
		const member = chooseMaker(able, { selfId, failed: this.#problem?.member ?? '' });
		const { restoreTestMs } = this.#settings;
		const at = now();
		const restores = restoreTestMs > 0 && at >= this.#restoredAt + restoreTestMs;
		// Clear the flag before sending the order, so that a request that arrives in the meantime triggers another backup.
		this.#isRequested = false;
		this.#ordering = member;
		const report = await request(member, restores ? 'make_and_restore' : 'make');
		this.#ordering = '';
		if (report === null) {
			this.#fail(member, { kind: 'away', reason: 'the member did not respond to the backup request' });
		} else {
			this.#ordered = { member, attempt: report.attempt, at, silentSince: null };
		}
	}

	async #pollMaker(ordered: PendingBackup): Promise<void> {
		const { request, now } = this.#ports;
		const { member, attempt } = ordered;
		const report = await request(member, 'report');
		if (report === null) {
			const silentSince = ordered.silentSince ?? now();
			this.#ordered = { ...ordered, silentSince };
			if (now() - silentSince >= SILENT_MILLISECONDS) {
				this.#fail(member, { kind: 'away', reason: 'the member stopped responding while making the backup' });
			}
		} else if (report.attempt !== attempt || (!report.isMaking && report.outcome === null)) {
			this.#fail(member, { kind: 'away', reason: 'the member restarted while making the backup' });
		} else if (report.outcome === null) {
			this.#ordered = { ...ordered, silentSince: null };
		} else if (report.outcome.ok) {
			this.#succeed(ordered, report.outcome.value);
		} else {
			this.#fail(member, report.outcome);
		}
	}

	/** Records a successful backup, using the leader's clock for its time. */
	#succeed({ member, at }: PendingBackup, made: MadeBackup): void {
		this.#ordered = null;
		this.#problem = null;
		this.#newest = { ...pick(made), at };
		this.#restoredAt = made.isRestored ? at : this.#restoredAt;
		const { name, bytes, revision, isRestored, milliseconds } = made;
		this.#ports.logger.log('info', 'backup completed', { name, bytes, revision, 'made-by': member, restored: isRestored, milliseconds });
	}

	#fail(member: string, { kind, reason }: { readonly kind: string; readonly reason: string }): void {
		const at = this.#ports.now();
		this.#ordered = null;
		this.#problem = { at, member, kind, reason };
		this.#pausedUntil = at + Math.min(PAUSE.most, Math.max(PAUSE.least, PAUSE.share * this.#settings.intervalMs));
		this.#ports.logger.log('warn', 'backup failed', { kind, reason, 'made-by': member });
	}

	/** Logs an error once per backup interval while a backup is overdue. */
	#maybeLogOverdue(): void {
		const { state } = this;
		const now = this.#ports.now();
		if (state === null || !state.isOverdue || now - this.#overdueLoggedAt < state.intervalMs) {
			return;
		}
		this.#overdueLoggedAt = now;
		const seconds = Math.round((now - state.ageFrom) / 1_000);
		this.#ports.logger.log('error', 'backup is overdue', { seconds, place: state.place, reason: state.problem?.reason ?? '' });
	}
}

/** Penalties for having failed the last backup, being the leader, or being a learner. The member with the lowest total makes the backup. */
const COST = { failed: 4, leads: 2, learner: 1 } as const;

/** Chooses the member that makes the next backup. `members` lists all candidates, including the leader. */
export function chooseMaker(members: readonly ScheduledMember[], { selfId, failed }: { readonly selfId: string; readonly failed: string }): string {
	const cost = ({ id, learner }: ScheduledMember): number =>
		(id === failed ? COST.failed : 0) + (id === selfId ? COST.leads : 0) + (learner ? COST.learner : 0);
	return members.toSorted((a, b) => cost(a) - cost(b) || (a.id < b.id ? -1 : 1))[0]?.id ?? selfId;
}

function pick({ name, at, bytes, revision }: NonNullable<BackupState['newest']>): NonNullable<BackupState['newest']> {
	return { name, at, bytes, revision };
}
